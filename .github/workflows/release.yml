# Attaches the portable archive, its sources and their checksums to the release of a tag such as v0.2.0.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: write

jobs:
  archive:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v4
      - name: Build on Debian 12
        run: >
          docker run --rm --volume "$PWD:/ssi" --workdir /ssi debian:12 sh -c
          'apt-get update && apt-get upgrade --yes && apt-get install --yes git &&
          git config --global safe.directory /ssi && scripts/build --release'
      # The file name makes this fail if the tag is not the release number.
      - name: Publish
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          archive=build/release/ssi-${GITHUB_REF_NAME#v}-linux-x86_64.tar.gz
          sources=build/release/ssi-${GITHUB_REF_NAME#v}-sources.tar
          gh release create "$GITHUB_REF_NAME" --notes-file CHANGELOG.md \
            "$archive" "$archive.sha256" "$sources" "$sources.sha256"
