// Entry point: connects the modules and passes each snapshot to all views.
import { Api, kNoAnswer, Refused } from "./api.js";
import { Cards } from "./cards.js";
import { setText } from "./dom.js";
import { letDrag } from "./drag.js";
import { shortCommand } from "./format.js";
import { Menus } from "./menus.js";
import {
  continuePast, matches, moveKey, newMoves, readPast, readPicture, summarize, tellMoves,
  tellOutcome, tellUnheard,
} from "./model.js";
import { showBatches, showJobs, showMoves, showWorkers } from "./news.js";
import { Table } from "./table.js";
import { Tasks } from "./tasks.js";

const byId = (id) => document.getElementById(id);

let api = null;
let tasks = null;
let view = null;
let past = readPast({});
let seen = null;  // keys of the migrations already announced

function showTrouble(text) {
  setText(byId("trouble"), text);
  byId("trouble").hidden = !text;
  document.body.classList.toggle("stale", Boolean(text));
}

// Shows a message for long enough to be read.
function say(text) {
  setText(byId("outcome"), text);
  clearTimeout(say.timer);
  say.timer = setTimeout(() => setText(byId("outcome"), ""), 10000);
}

async function move(process, node) {
  say(`Moving ${process.name} to ${node || process.home} …`);
  const answer = await api.request({ at: process.home, move: { pid: process.pid, node } });
  say(tellOutcome(process, answer));
  api.look();
}

async function lock(process, locked) {
  const answer = await api.request({ at: process.home, steer: { pid: process.pid, locked } });
  say(answer.error ?? (locked ? `${process.name} stays where it is`
                              : `The balancer may move ${process.name}`));
  api.look();
}

async function cancelJob(job) {
  const name = shortCommand(job.command);
  if (confirm(`Cancel ${name}?`)) {
    say(`Cancelling ${name} …`);
    const answer = await api.post("api/cancel", `${job.pid}@${job.home}`);
    say(answer.error ?? `${name} is cancelled`);
    api.look();
  }
}

async function request(node, text, what) {
  const answer = await api.request({ at: node, ...what });
  say(answer.error ?? `${node}: ${text[0].toLowerCase()}${text.slice(1)}`);
  api.look();
}

const menus = new Menus(byId("menu"), {
  view: () => view, move, lock, request,
  why: (process) => api.request({ at: process.home, why: { pid: process.pid } }),
});
const openProcess = (key) => menus.openProcess(key);
const cards = new Cards(byId("nodes"), {
  onProcess: openProcess,
  onNode: (name) => menus.openNode(name),
  onMore: (name) => {
    byId("find").value = name;
    showAs("list");
  },
});
const table = new Table(byId("list"), { onProcess: openProcess, onChange: () => show(false) });

function isList() {
  return !byId("list").hidden;
}

function show(charts) {
  const text = byId("find").value;
  if (isList()) {
    table.update(view.processes.filter((process) => matches(process, text)));
  } else {
    cards.update(view, past, charts);
  }
}

function showAs(what) {
  const list = what === "list";
  byId("list").hidden = !list;
  byId("picture").hidden = list;
  byId("as-list").setAttribute("aria-pressed", list);
  byId("as-nodes").setAttribute("aria-pressed", !list);
  show(true);
}

function tellNews(moves) {
  const first = seen === null;
  const news = first ? [] : newMoves(moves, seen);
  seen = new Set(moves.map(moveKey));
  if (news.length > 0) {
    setText(byId("said"), tellMoves(news));
  }
}

function onPicture(picture) {
  performance.clearMeasures();
  performance.mark("update");
  view = readPicture(picture);
  document.title = `ssi · ${view.node}`;
  setText(byId("summary"), summarize(view));
  showTrouble(tellUnheard(view));
  byId("tools").hidden = false;
  byId("main").hidden = false;
  show(continuePast(past, view));
  showMoves(view.moves);
  showJobs(view, cancelJob);
  tasks.showRows();
  showBatches(view.batches);
  showWorkers(view.pools);
  tellNews(view.moves);
  menus.refresh();
  performance.measure("update", "update");
  performance.clearMarks();
}

// The figures in the header would pass for current ones.
function onLost(text) {
  setText(byId("summary"), "Not connected");
  showTrouble(text);
}

async function start() {
  try {
    api = await Api.open();
    past = readPast(await api.past());
  } catch (error) {
    const isRefused = error instanceof Refused;
    onLost(isRefused ? error.message : kNoAnswer);
    if (!isRefused) {
      setTimeout(start, 2000);
    }
    return;
  }
  tasks = new Tasks(api, () => view);
  await api.follow(onPicture, onLost);
}

byId("as-nodes").addEventListener("click", () => showAs("nodes"));
byId("as-list").addEventListener("click", () => showAs("list"));
byId("find").addEventListener("input", () => {
  // The search is for processes, so switch to the table view.
  if (!isList() && byId("find").value) {
    showAs("list");
  } else {
    show(false);
  }
});
window.addEventListener("hashchange", () => location.reload());  // a new link
letDrag(byId("nodes"), (key, node) => {
  const process = view.processes.find((each) => each.key === key);
  if (process) {
    move(process, node);
  }
});
start();
