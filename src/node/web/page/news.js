// The sidebar: recent migrations with their reasons, jobs with their
// checkpoints, batches and workers.
import { button, keep, make, setText } from "./dom.js";
import { clock, count, duration, milliseconds, shortCommand } from "./format.js";
import { moveKey, poolRows, tellDirectBatch, tellNodesOf } from "./model.js";

const kMostMoves = 40;
const kMostJobs = 30;

const byId = (id) => document.getElementById(id);

function makeMove(move) {
  const hop = move.hop ?? {};
  const frozen = hop.moved ? ` · frozen for ${milliseconds(hop.frozen_ms ?? 0)}` : "";
  return make("li", { class: hop.moved ? "" : "stayed" },
    make("time", {}, clock(hop.time ?? 0)), " ",
    make("b", {}, shortCommand(move.command)), ` ${hop.from} → ${hop.to}`,
    hop.moved ? "" : " failed",
    make("p", {}, (hop.reason ?? "") + frozen));
}

export function showMoves(moves) {
  const last = moves.slice(-kMostMoves).reverse();
  byId("no-moves").hidden = last.length > 0;
  keep(byId("moves"), last, moveKey, makeMove, () => {});
}

function tellCheckpoints(job, now) {
  const saved = job.checkpoints ?? {};
  if (saved.failure) {
    return `not saved: ${saved.failure}`;
  }
  if (saved.newest > 0) {
    return `saved ${duration(now - saved.taken_at)} ago`;
  }
  return saved.folder ? "not saved yet" : "";
}

function fillJob(item, job, { node, time: now }) {
  const [cancel, name, about] = item.children;
  cancel.hidden = job.home !== node;  // only its home can cancel it
  const saved = tellCheckpoints(job, now);
  setText(name, shortCommand(job.command));
  setText(about, [
    `on ${tellNodesOf(job)}`,
    `started ${duration(now - (job.started_at ?? now))} ago on ${job.home}`,
    count(job.processes ?? 0, "process", "processes") + (job.away > 0 ? `, ${job.away} away` : "") +
      (job.waiting > 0 ? `, ${job.waiting} waiting` : ""),
    saved,
  ].filter(Boolean).join(" · "));
  item.classList.toggle("failing", Boolean(job.checkpoints?.failure));
}

export function showJobs(view, onCancel) {
  const { jobs } = view;
  byId("no-jobs").hidden = jobs.length > 0;
  const last = [...jobs].sort((a, b) => (b.started_at ?? 0) - (a.started_at ?? 0));
  keep(byId("jobs"), last.slice(0, kMostJobs), (job) => `${job.home}/${job.pid}`,
    (job) => make("li", {},
      button("Cancel", () => onCancel(job), { "aria-label": `Cancel ${shortCommand(job.command)}` }),
      make("b"), make("p")),
    (item, job) => fillJob(item, job, view));
}

function fillBatch(item, batch) {
  const [name, bar, about] = item.children;
  const lines = Number(batch.lines ?? 0);
  const done = Number(batch.done ?? 0);
  const failed = Number(batch.failed ?? 0);
  setText(name, batch.name === "-" ? "standard input" : batch.name ?? "?");
  bar.max = Math.max(1, lines);
  bar.value = done + failed;
  setText(about, [
    `${done} of ${lines}${batch.all_known ? "" : " or more"} done on ${batch.home}`,
    `${Number(batch.running ?? 0)} running`,
    failed > 0 ? `${failed} failed` : "",
    tellDirectBatch(batch),
  ].filter(Boolean).join(" · "));
  item.classList.toggle("failing", failed > 0);
}

export function showBatches(batches) {
  byId("batches-part").hidden = batches.length === 0;
  byId("jobs-part").hidden = !byId("no-jobs").hidden && (batches.length > 0 || !byId("work").hidden);
  keep(byId("batches"), batches, (batch) => `${batch.home}/${batch.pid}`,
    (batch) => make("li", {}, make("b"),
      make("progress", { "aria-label": `Progress of ${batch.name}` }), make("p")),
    fillBatch);
}

export function showWorkers(pools) {
  byId("workers-part").hidden = pools.length === 0;
  keep(byId("workers"), pools.flatMap(poolRows), (row) => row.key,
    () => make("li", {}, make("b"), make("p")),
    ({ children: [name, about] }, row) => {
      setText(name, row.name);
      setText(about, row.text);
    });
}
