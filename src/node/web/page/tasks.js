// The tasks of batches and submitted jobs: a table, and a dialog with one task's
// time line and log.
import { button, keep, make, setText } from "./dom.js";
import { bytes, clock, count, duration, fineDuration } from "./format.js";

const byId = (id) => document.getElementById(id);
const kStates = ["done", "failed", "cancelled", "running", "saved", "waiting"];
const kEvery = 3000;

const isLive = (task) => ["running", "saved", "waiting"].includes(task.state);

const causeOf = (task) =>
  isLive(task) && task.save_failure ? `its saves keep failing: ${task.save_failure}` : task.cause;

// Returns the periods in which the task ran, each with its checkpoints.
export function runsOf(events, now) {
  const runs = [];
  let open = null;
  for (const { kind, node, time } of events) {
    if (open && kind !== "checkpoint") {
      Object.assign(open, { end: time, outcome: kind === "started" ? "moved" : kind });
      open = null;
    }
    if (kind === "started" || (kind === "checkpoint" && runs.length === 0)) {
      open = { node, begin: time, end: now, outcome: "running", checkpoints: [] };
      runs.push(open);
    }
    if (kind === "checkpoint" || kind === "saved") {
      runs.at(-1)?.checkpoints.push(time);
    }
  }
  return runs;
}

function timeLine(runs) {
  const first = runs[0]?.begin;
  const place = (time) => 100 * (time - first) / Math.max(1, runs.at(-1).end - first);
  const mark = (kind, begin, end) => {
    const element = make("i", { class: kind });
    Object.assign(element.style, { left: `${place(begin)}%`, width: `${place(end) - place(begin)}%` });
    return element;
  };
  return runs.map((run) => make("li", {},
    `${clock(run.begin)} on ${run.node} · ${duration(run.end - run.begin)} · ` +
      `${count(run.checkpoints.length, "checkpoint")} · ${run.outcome}`,
    make("div", { class: "track" }, mark("run", run.begin, run.end),
      ...run.checkpoints.map((time) => mark("checkpoint", time, time)))));
}

function fillRow(row, task) {
  const memory = Number(task.peak_memory);
  row.classList.toggle("failed", task.state === "failed");
  [task.name, task.id, task.state, task.node, task.run_seconds && fineDuration(task.run_seconds),
    isLive(task) && task.time_limit && fineDuration(task.time_limit - (task.run_seconds ?? 0)),
    task.cpu_seconds && fineDuration(task.cpu_seconds), memory && bytes(memory),
    task.checkpointed_at && clock(task.checkpointed_at), task.starts, causeOf(task),
  ].forEach((text, index) => {
    const cell = row.children[index];
    setText(cell.firstElementChild ?? cell, String(text || "–"));
  });
}

// Owner: the page.
export class Tasks {
  constructor(api) {
    this.api = api;
    this.tasks = [];
    this.opened = null;
    byId("find-task").addEventListener("input", () => this.pollIn(200));
    byId("task-close").addEventListener("click", () => byId("task").close());
    byId("task-reload").addEventListener("click", () => this.loadLog());
    byId("task-cancel").addEventListener("click", () => this.cancel());
    this.pollIn(0);
  }

  pollIn(time) {
    clearTimeout(this.timer);
    this.timer = setTimeout(() => this.poll(), time);
  }

  // Long lists are read less often, to spare the login node.
  async poll() {
    const began = performance.now();
    const filter = byId("find-task").value;
    const { batches } = document.hidden ? {} : await this.api.post("api/tasks", filter);
    if (filter === byId("find-task").value) {
      if (batches) {
        this.show(batches);
      }
      this.pollIn(Math.max(kEvery, 20 * (performance.now() - began)));
    }
  }

  show(batches) {
    byId("work").hidden = batches.length === 0;
    this.tasks = batches.reverse().flatMap((batch) => batch.tasks.map(
      (task) => ({ ...task, key: `${batch.id}/${batch.started_at}/${task.key}` })));
    const sum = (state) => batches.reduce((all, batch) => all + (batch.counts?.[state] ?? 0), 0);
    setText(byId("task-counts"), [...kStates.filter(sum).map((state) => `${sum(state)} ${state}`),
      `${this.tasks.length} shown`].join(" · "));
    keep(byId("tasks"), this.tasks, (task) => task.key,
      (task) => make("tr", {}, make("th", { scope: "row" }, button("", () => this.open(task.key))),
        ...Array.from({ length: 10 }, () => make("td"))), fillRow);
    if (byId("task").open) {
      this.fillDialog(this.opened.key);
    }
  }

  open(key) {
    this.fillDialog(key);
    setText(byId("task-log"), "");
    setText(byId("task-outcome"), "");
    byId("task").showModal();
    this.loadLog();
  }

  fillDialog(key) {
    const task = this.opened = this.tasks.find((each) => each.key === key) ?? this.opened;
    setText(byId("task-title"), task.name);
    setText(byId("task-facts"), [task.id, task.state, causeOf(task)].filter(Boolean).join(" · "));
    byId("task-runs").replaceChildren(...timeLine(runsOf(task.events, Date.now() / 1000)));
    byId("task-cancel").hidden = !task.id || !isLive(task);
  }

  async loadLog() {
    const { id, key } = this.opened;
    const { text, error } = id ? await this.api.post("api/log", id)
                               : { text: "Its output goes to its ssirun." };
    if (key === this.opened.key) {
      setText(byId("task-log"), error ?? (text || "No output."));
      byId("task-log").scrollTop = byId("task-log").scrollHeight;
    }
  }

  async cancel() {
    if (confirm(`Cancel task ${this.opened.id}?`)) {
      const { error } = await this.api.post("api/cancel", this.opened.id);
      setText(byId("task-outcome"), error ?? "");
      this.pollIn(0);
    }
  }
}
