const fs = require("fs");
const { once } = require("events");
const { setTimeout } = require("timers/promises");

async function main(gates, name) {
  fs.writeFileSync(`${name}.rows`, "");
  const watcher = fs.watch(`${name}.rows`);
  for (let gate = 1; gate <= 4; gate++) {
    const [event] = await Promise.all([once(watcher, "change"), fs.promises.appendFile(`${name}.rows`, `${gate}\n`)]);
    console.log(gate, event);
    fs.writeFileSync(`${gates}/${name}.${gate}`, require("os").hostname() + "\n");
    while (gate < 4 && !fs.existsSync(`${gates}/${gate}.go`)) await setTimeout(100);
  }
  watcher.close();
}
main(process.env.GATES, process.argv[2]);
