// The page's data model, built from control.proto messages in JSON form: empty
// and zero fields are omitted, and 64-bit integers are strings. Uses no browser
// APIs.
import { count, duration, shortCommand } from "./format.js";

// The bits of balancer/switches.h, keyed by the names that nodes report.
export const kSwitches = { block: 1, stay: 64, lstay: 128 };

const byName = new Intl.Collator("en", { numeric: true }).compare;

function readNode(status) {
  const info = status.info ?? {};
  const load = status.load ?? {};
  const total = Number(info.memory_total ?? 0);
  const up = status.state === "up";
  const cpus = Math.max(1, (info.cpus ?? []).length);
  return {
    name: info.name ?? "",
    state: status.state ?? "",
    reason: status.reason ?? "",
    up,
    cpus,
    busy: up ? load.runnable ?? 0 : 0,
    memory: total,
    used: up && total > 0 ? 1 - Number(load.memory_free ?? 0) / total : 0,
    guests: up ? load.guests ?? 0 : 0,
    speed: load.speed ?? 0,
    switches: status.switches ?? [],
    address: info.address ?? "",
    kernel: info.kernel ?? "",
    version: info.version ?? "",
    processes: [],
  };
}

function readProcess(status) {
  const home = status.home ?? "";
  // A direct task that waits is on no node.
  const where = status.where || (status.direct ? "" : home);
  return {
    key: `${home}/${status.pid}`,
    pid: status.pid ?? 0,
    name: shortCommand(status.command),
    command: status.command ?? "?",
    job: status.job,
    home,
    where,
    away: where !== "" && where !== home,
    direct: status.direct,
    state: status.state ?? "",
    moving: status.state === "moving" || status.state === "saving",
    waiting: status.state === "waiting",
    locked: status.steered ?? false,
    cpu: status.cpu ?? 0,
    memory: Number(status.memory ?? 0),
    hops: status.hops ?? 0,
    whole: status.whole ?? 0,
  };
}

// A pool's workers come and go; its own rows tell of those that are ending.
const isEndedWorker = ({ info, state, suspended }) =>
  Boolean(info?.pool_tag) && state !== "up" && !suspended;

// A job that has migrated as a whole is also listed by its host, with a pid of that node.
const isCopy = (job) => job.is_replica || (job.where && !job.away);

// Adds to each job the nodes on which its processes run.
function readJobs(jobs, processes) {
  const ofJob = Map.groupBy(processes, (process) => process.job);
  return jobs.filter((job) => !isCopy(job)).map((job) => {
    const places = (ofJob.get(job.job) ?? [job]).map((part) => job.where || part.where || job.home);
    return { ...job, nodes: [...new Set(places)].sort(byName) };
  });
}

export function readPicture(picture) {
  const nodes = (picture.nodes ?? []).filter((node) => !isEndedWorker(node)).map(readNode)
    .sort((a, b) => byName(a.name, b.name));
  const byNode = new Map(nodes.map((node) => [node.name, node]));
  const processes = (picture.processes ?? []).map(readProcess);
  for (const process of processes) {
    byNode.get(process.where)?.processes.push(process);
  }
  return {
    time: picture.time ?? 0,
    node: picture.node ?? "",
    nodes,
    processes,
    moves: picture.moves ?? [],
    jobs: readJobs(picture.jobs ?? [], processes),
    batches: picture.batches ?? [],
    pools: picture.pools ?? [],
    unheard: picture.unheard ?? [],
  };
}

export function summarize(view) {
  const up = view.nodes.filter((node) => node.up);
  const away = view.processes.filter((process) => process.away).length;
  const waiting = view.processes.filter((process) => process.waiting && !process.direct).length;
  const cpus = up.reduce((sum, node) => sum + node.cpus, 0);
  const busy = up.reduce((sum, node) => sum + Math.min(node.busy, node.cpus), 0);
  const parts = [
    up.length === view.nodes.length ? count(up.length, "node")
                                    : `${up.length} of ${view.nodes.length} nodes`,
    `${Math.round(busy)} of ${count(cpus, "CPU")} busy`,
    count(view.processes.length, "process", "processes") +
      (away > 0 ? `, ${away} away from home` : "") +
      (waiting > 0 ? `, ${waiting} waiting` : ""),
  ];
  return parts.join(" · ");
}

export function tellUnheard(view) {
  const names = view.unheard.map(({ node, reason, batch }) => batch ? `${node} (${reason})` : node);
  return names.length > 0 ? `No answer from ${names.join(", ")}.` : "";
}

export function tellNodesOf({ nodes }) {
  const most = 3;
  return nodes.length > most ? count(nodes.length, "node") : nodes.join(", ");
}

export function tellPlacement(process) {
  if (process.direct) {
    const { line, batch } = process.direct;
    const state = process.state === "direct" ? "running" : process.state;
    return `Direct task${line ? `, line ${line}` : ""} of ssirun ${batch} on ${process.home}: ` +
      state + (process.where ? ` on ${process.where}` : "");
  }
  if (process.waiting) {
    return `It waits for a free CPU, at home on ${process.home}`;
  }
  return process.away ? `Its home is ${process.home}, it runs on ${process.where}`
                      : `It runs at home, on ${process.home}`;
}

export function tellDirectBatch({ direct }) {
  return [
    direct && "direct",
    direct?.saved && `${direct.saved} saved`,
    direct?.waits_for && `${direct.ready ?? 0} waiting: ${direct.waits_for}`,
  ].filter(Boolean).join(" · ");
}

// Returns a row for the pool, and one for each of its workers.
export function poolRows(pool) {
  const hours = (value) => `${(value ?? 0).toFixed(1)} CPU hours`;
  const workers = pool.workers ?? [];
  const row = (key, name, facts) =>
    ({ key: `${pool.name}/${key}`, name, text: facts.filter(Boolean).join(" · ") });
  return [
    row("", `Pool ${pool.name}`,
      [pool.state, `${workers.length} of ${pool.max}`, hours(pool.cpu_hours), pool.reason]),
    ...workers.map((worker, index) => row(index, worker.node || `Job ${worker.job ?? ""}`, [
      worker.state,
      worker.reason,
      worker.time_left > 0 && `${duration(worker.time_left)} left`,
      worker.cpu_hours > 0 && hours(worker.cpu_hours),
    ])),
  ];
}

// ---- finding and sorting ---------------------------------------------------

export function matches(process, text) {
  const words = text.toLowerCase().split(/\s+/).filter(Boolean);
  const all = `${process.command} ${process.pid} ${process.home} ${process.where}`
    .toLowerCase();
  return words.every((word) => all.includes(word));
}

const kOrders = {
  command: (a, b) => byName(a.name, b.name),
  pid: (a, b) => a.pid - b.pid,
  home: (a, b) => byName(a.home, b.home),
  where: (a, b) => byName(a.where, b.where),
  cpu: (a, b) => a.cpu - b.cpu,
  memory: (a, b) => a.memory - b.memory,
  hops: (a, b) => a.hops - b.hops,
};

export function sorted(processes, order, down) {
  const compare = kOrders[order];
  return [...processes].sort(
    (a, b) => (down ? -1 : 1) * compare(a, b) || byName(a.key, b.key));
}

// Returns the possible target nodes, those with the most idle CPU first.
export function places(view, process) {
  const free = (node) => node.cpus - node.busy;
  return view.nodes
    .filter((node) => node.up && node.name !== process.where)
    .sort((a, b) => free(b) - free(a) || byName(a.name, b.name));
}

// ---- migrations ------------------------------------------------------------

export function moveKey(move) {
  return `${move.home}/${move.number}/${move.hop?.time}`;
}

// Returns the migrations that were in no earlier snapshot.
export function newMoves(moves, seen) {
  return moves.filter((move) => !seen.has(moveKey(move)));
}

function tellMove(move) {
  const hop = move.hop ?? {};
  const name = shortCommand(move.command);
  return hop.moved ? `${name} has moved from ${hop.from} to ${hop.to}`
                   : `${name} has not moved to ${hop.to}`;
}

// Text for screen readers: names a few migrations, or counts many.
export function tellMoves(moves) {
  const most = 3;
  if (moves.length <= most) {
    return moves.map(tellMove).join(". ");
  }
  return `${count(moves.filter((move) => move.hop?.moved).length, "process", "processes")} moved`;
}

// ---- load history ----------------------------------------------------------

const kMostLooks = 60;

// Reads the server's Past message: each node's load, in percent of its CPUs.
export function readPast(past) {
  return {
    every: past.every ?? 5,
    time: 0,
    loads: new Map((past.nodes ?? []).map((node) => [node.node, node.load ?? []])),
  };
}

// Appends a sample if one is due. Returns true if it did.
export function continuePast(past, view) {
  if (view.time - past.time < past.every) {
    return false;
  }
  past.time = view.time;
  for (const node of view.nodes) {
    const load = past.loads.get(node.name) ?? [];
    load.push(Math.round(100 * node.busy / node.cpus));
    past.loads.set(node.name, load.slice(-kMostLooks));
  }
  return true;
}

// ---- request outcomes ------------------------------------------------------

export function tellOutcome(process, answer) {
  const move = answer.move ?? {};
  if (answer.error) {
    return answer.error;
  }
  if (move.outcome === "MOVED") {
    return `${process.name} is on ${move.node}`;
  }
  if (move.outcome) {
    return `${process.name} was not moved: ${move.reason ?? "it has ended"}`;
  }
  return `${process.name} is on its way`;
}
