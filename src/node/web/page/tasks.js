// The tasks of batches and submitted jobs: a table, and a dialog with one task's
// time line and log.
import { button, keep, make, setText } from "./dom.js";
import { bytes, clock, count, duration, fineDuration } from "./format.js";
import { tellNodesOf } from "./model.js";

const byId = (id) => document.getElementById(id);
const kStates = ["done", "failed", "cancelled", "running", "saved", "waiting", "stopped"];
const kEvery = 3000;
// A batch writes its records once a second.
const kRecordDelay = 1100;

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

// The cells that follow a task's name, by their class.
const kCells = {
  line: (task) => task.source,
  id: (task) => task.id,
  state: (task) => task.state,
  node: (task) => task.node,
  time: (task) => task.run_seconds && fineDuration(task.run_seconds),
  left: (task) =>
    isLive(task) && task.time_limit && fineDuration(task.time_limit - (task.run_seconds ?? 0)),
  used: (task) => task.cpu_seconds && fineDuration(task.cpu_seconds),
  peak: (task) => Number(task.peak_memory) && bytes(Number(task.peak_memory)),
  saved: (task) => task.checkpointed_at && clock(task.checkpointed_at),
  starts: (task) => task.starts,
  cause: causeOf,
};

function fillRow(row, task) {
  row.classList.toggle("failed", task.state === "failed");
  setText(row.firstElementChild.firstElementChild, task.name || "–");
  Object.values(kCells).forEach((tell, index) => {
    const text = tell(task);
    row.children[index + 1].classList.toggle("blank", !text);
    setText(row.children[index + 1], String(text || "–"));
  });
}

function readTask(batch, task) {
  const file = batch.name === "-" ? "standard input" : batch.name;
  return {
    ...task,
    key: `${batch.id}/${batch.started_at}/${task.key}`,
    source: !batch.id && task.line ? `${file}:${task.line}` : "",
    // Slurm's ids overlap with pids.
    address: batch.id && task.id ? `job:${task.id}` : task.id,
  };
}

// Owner: the page. `view()` returns the latest view, or null.
export class Tasks {
  constructor(api, view) {
    this.api = api;
    this.view = view;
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
    this.tasks = batches.reverse().flatMap((batch) => batch.tasks.map((task) => readTask(batch, task)));
    const sum = (state) => batches.reduce((all, batch) => all + (batch.counts?.[state] ?? 0), 0);
    setText(byId("task-counts"), [...kStates.filter(sum).map((state) => `${sum(state)} ${state}`),
      `${this.tasks.length} shown`].join(" · "));
    this.showRows();
    if (byId("task").open) {
      this.fillDialog(this.opened.key);
    }
  }

  // A line of a plain batch is a job, and only the view knows where that runs.
  showRows() {
    const { jobs = [], node } = this.view() ?? {};
    const own = new Map(jobs.filter((job) => job.home === node).map((job) => [job.pid, job]));
    keep(byId("tasks"), this.tasks, (task) => task.key,
      (task) => make("tr", {}, make("th", { scope: "row" }, button("", () => this.open(task.key))),
        ...Object.keys(kCells).map((name) => make("td", { class: name }))),
      (row, task) => {
        const job = task.state === "running" && own.get(task.number);
        fillRow(row, job ? { ...task, node: tellNodesOf(job) } : task);
      });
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
    setText(byId("task-facts"),
      [task.source, task.id, task.state, causeOf(task)].filter(Boolean).join(" · "));
    byId("task-runs").replaceChildren(...timeLine(runsOf(task.events, Date.now() / 1000)));
    byId("task-cancel").hidden = !task.id || !isLive(task);
  }

  async loadLog() {
    const { address, key } = this.opened;
    const { text, error } = address ? await this.api.post("api/log", address)
                                    : { text: "Its output goes to its ssirun." };
    if (key === this.opened.key) {
      setText(byId("task-log"), error ?? (text || "No output."));
      byId("task-log").scrollTop = byId("task-log").scrollHeight;
    }
  }

  async cancel() {
    if (confirm(`Cancel task ${this.opened.id}?`)) {
      const { error } = await this.api.post("api/cancel", this.opened.address);
      setText(byId("task-outcome"), error ?? "");
      this.pollIn(kRecordDelay);
    }
  }
}
