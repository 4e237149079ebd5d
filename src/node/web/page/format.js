// Formats numbers, times and commands for display.

// Strips the program's directory and truncates a long command.
export function shortCommand(command) {
  const most = 50;
  const text = (command ?? "?").replace(/^(?:[^\s/]*\/)+(?=\S)/, "");
  return text.length > most ? `${text.slice(0, most - 1)}…` : text;
}

export function bytes(count) {
  const units = ["B", "KB", "MB", "GB", "TB"];
  let at = 0;
  while (count >= 1000 && at < units.length - 1) {
    count /= 1024;
    at += 1;
  }
  return `${count < 10 && at > 0 ? count.toFixed(1) : Math.round(count)} ${units[at]}`;
}

export function percent(part) {
  return `${Math.round(100 * part)} %`;
}

// "1 guest", "3 guests"
export function count(number, one, many = `${one}s`) {
  return `${number} ${number === 1 ? one : many}`;
}

export function duration(seconds) {
  const steps = [[86400, "d"], [3600, "h"], [60, "min"]];
  for (const [length, name] of steps) {
    if (seconds >= length) {
      return `${Math.floor(seconds / length)} ${name}`;
    }
  }
  return `${Math.max(0, Math.floor(seconds))} s`;
}

// "1 d 23 h", "1 h 30 min"
export function fineDuration(seconds) {
  const [unit, next] = seconds >= 86400 ? [86400, 3600] : [3600, 60];
  const rest = seconds >= unit ? seconds % unit : 0;
  return rest >= next ? `${duration(seconds)} ${duration(rest)}` : duration(seconds);
}

export function milliseconds(time) {
  return time < 1000 ? `${time < 10 ? time.toFixed(1) : Math.round(time)} ms`
                     : `${(time / 1000).toFixed(1)} s`;
}

export function clock(seconds) {
  return new Date(1000 * seconds).toLocaleTimeString([], {
    hour: "2-digit", minute: "2-digit", second: "2-digit", hour12: false,
  });
}
