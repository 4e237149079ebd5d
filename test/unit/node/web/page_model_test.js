// src/node/web/page/model.js without a browser: node page_model_test.js
const assert = require("node:assert/strict");
const { join } = require("node:path");
const { pathToFileURL } = require("node:url");

const page = (name) => import(pathToFileURL(join(__dirname, "../../../../src/node/web/page", name)));

const kPicture = {
  time: 100,
  node: "n1",
  nodes: [
    { info: { name: "n10", cpus: [0, 1], memory_total: "1000" }, state: "up",
      load: { runnable: 0.5, memory_free: "250", guests: 1 } },
    { info: { name: "n2", cpus: [0, 1, 2, 3], memory_total: "1000" }, state: "up",
      load: { runnable: 6 } },
    { info: { name: "n3" }, state: "down", load: { runnable: 9 } },
    { info: { name: "c1-812", pool_tag: "7a9" }, state: "left" },
  ],
  processes: [
    { pid: 7, command: "sort", home: "n2", where: "n10", cpu: 0.9, memory: "2048", hops: 2 },
    { pid: 8, command: "<img src=x>", home: "n2", where: "n2", steered: true },
    { pid: 9, home: "gone" },
  ],
};

async function main() {
  const model = await page("model.js");
  const format = await page("format.js");
  const view = model.readPicture(kPicture);

  assert.deepEqual(view.nodes.map((node) => node.name), ["n2", "n3", "n10"]);
  assert.deepEqual([90, 3600, 5400, 172799].map(format.fineDuration),
    ["1 min", "1 h", "1 h 30 min", "1 d 23 h"]);
  assert.equal(view.nodes[2].used, 0.75);
  assert.deepEqual(view.nodes[2].processes.map((process) => process.pid), [7]);
  assert.equal(view.nodes[1].busy, 0);  // it is down
  assert.equal(view.processes[0].away, true);
  assert.equal(view.processes[1].locked, true);
  assert.equal(view.processes[2].command, "?");
  assert.equal(model.summarize(view),
    "2 of 3 nodes · 5 of 6 CPUs busy · 3 processes, 1 away from home");
  assert.equal(model.summarize(model.readPicture({})), "0 nodes · 0 of 0 CPUs busy · 0 processes");

  assert.ok(model.matches(view.processes[0], "SORT n10"));
  assert.ok(!model.matches(view.processes[0], "sort n3"));
  assert.deepEqual(model.sorted(view.processes, "cpu", true).map((p) => p.pid), [7, 9, 8]);
  assert.deepEqual(model.places(view, view.processes[1]).map((node) => node.name), ["n10"]);

  const { jobs } = model.readPicture({
    processes: [{ job: "a", home: "n1", where: "n10" }, { job: "a", home: "n1", where: "n2" },
      { job: "b", home: "n1" }],
    jobs: [{ job: "a", home: "n1" }, { job: "b", home: "n1", where: "n3", away: 1 },
      { job: "b", home: "n1", where: "n3" }, { job: "c", home: "n1" }],
  });
  assert.deepEqual(jobs.map(model.tellNodesOf), ["n2, n10", "n3", "n1"]);

  const direct = { batch: 40, line: "3" };
  const tasks = model.readPicture({ ...kPicture, processes: [
    { pid: 5000001, home: "n2", where: "n10", state: "direct", direct },
    { pid: 5000002, home: "n2", state: "saved", direct },
  ] });
  assert.deepEqual(tasks.nodes.map((node) => node.processes.length), [0, 0, 1]);
  assert.deepEqual(tasks.processes.map(model.tellPlacement), [
    "Direct task, line 3 of ssirun 40 on n2: running on n10",
    "Direct task, line 3 of ssirun 40 on n2: saved"]);
  assert.equal(model.tellDirectBatch({}), "");
  assert.equal(model.tellDirectBatch({ direct: { ready: "5", saved: "2", waits_for: "no room" } }),
    "direct · 2 saved · 5 waiting: no room");

  const rows = model.poolRows({ name: "short", state: "active", max: 8, cpu_hours: 12.5, workers: [
    { job: "7", node: "b-7", state: "running", time_left: 30, cpu_hours: 2 },
    { job: "8", state: "queued", reason: "Priority" },
  ] });
  assert.deepEqual(rows.map((row) => `${row.name}: ${row.text}`), [
    "Pool short: active · 2 of 8 · 12.5 CPU hours",
    "b-7: running · 30 s left · 2.0 CPU hours",
    "Job 8: queued · Priority"]);

  const moved = (number) => ({ home: "n1", number: String(number), command: "sort",
    hop: { moved: true, from: "n1", to: "n2", time: number } });
  const seen = new Set([moved(1), moved(2)].map(model.moveKey));
  assert.deepEqual(model.newMoves([moved(2), moved(3)], seen), [moved(3)]);
  assert.equal(model.tellMoves([moved(3)]), "sort has moved from n1 to n2");
  assert.equal(model.tellMoves([1, 2, 3, 4].map(moved)), "4 processes moved");

  const past = model.readPast({ every: 5, nodes: [{ node: "n2", load: new Array(60).fill(10) }] });
  assert.ok(model.continuePast(past, view));
  assert.ok(!model.continuePast(past, view));  // too early
  assert.equal(past.loads.get("n2").length, 60);
  assert.equal(past.loads.get("n2").at(-1), 150);
  assert.deepEqual(past.loads.get("n10"), [25]);

  const sort = view.processes[0];
  assert.equal(model.tellOutcome(sort, { move: { outcome: "MOVED", node: "n3" } }), "sort is on n3");
  assert.equal(model.tellOutcome(sort, { move: { outcome: "STAYED", reason: "it is held" } }),
    "sort was not moved: it is held");
  assert.equal(model.tellOutcome(sort, { error: "no such process" }), "no such process");
  assert.equal(model.tellOutcome(sort, {}), "sort is on its way");

  assert.equal(format.shortCommand("/usr/bin/xz -9 a/b"), "xz -9 a/b");
  assert.equal(format.shortCommand("sort big"), "sort big");
  assert.equal(format.shortCommand("./x"), "x");
  assert.equal(format.shortCommand("/"), "/");
  assert.equal(format.shortCommand("y".repeat(200)).length, 50);
  assert.equal(format.bytes(0), "0 B");
  assert.equal(format.bytes(1536 * 1024), "1.5 MB");
  assert.equal(format.duration(59.9), "59 s");
  assert.equal(format.duration(7300), "2 h");
  assert.equal(format.count(1, "guest"), "1 guest");
}

main();
