// HTTP client for the daemon. The page polls for a snapshot every second, or
// every ten seconds while hidden. Polling works through any tunnel, recovers
// from failures, and leaves no server state behind when a page is closed.

const kEvery = 1000;
const kEveryHidden = 10000;
const kPatience = 15000;
const kKey = "ssi-session";

export const kNoAnswer = "ssid does not answer. This page keeps trying, " +
  "but after a restart of ssid it needs a new link from `ssictl web`.";

export class Refused extends Error {}

async function ask(path, secret, body) {
  const response = await fetch(path, {
    method: body === undefined ? "GET" : "POST",
    headers: { Authorization: `Bearer ${secret}` },
    body,
    signal: AbortSignal.timeout(kPatience),
  });
  const isText = response.headers.get("Content-Type")?.startsWith("text/");
  const answer = isText ? { text: await response.text() } : await response.json();
  if (response.status === 401) {
    throw new Refused(answer.error);
  }
  return answer;
}

// Exchanges the link's single-use token for a session. Removes the token from
// the URL, and stores the session for page reloads.
async function enter() {
  const link = location.hash.slice(1);
  if (link) {
    try {
      const session = await ask("api/session", link, "");
      sessionStorage.setItem(kKey, session.secret);
    } catch (error) {
      if (!(error instanceof Refused)) {
        throw error;  // the token may still be valid
      }
      history.replaceState(null, "", location.pathname);
      if (!sessionStorage.getItem(kKey)) {
        throw error;
      }
    }
    history.replaceState(null, "", location.pathname);
  }
  const session = sessionStorage.getItem(kKey);
  if (!session) {
    throw new Refused("This page needs an access link. `ssictl web` prints one.");
  }
  return session;
}

// Owner: the page.
export class Api {
  // Throws Refused with a message for the user.
  static async open() {
    return new Api(await enter());
  }

  constructor(session) {
    this.session = session;
    this.wake = () => {};
    document.addEventListener("visibilitychange", () => this.wake());
  }

  past() {
    return ask("api/past", this.session);
  }

  // Sends a Request of control.proto. Returns its Response, or {} if it is
  // still in progress.
  request(what) {
    return this.post("api/request", JSON.stringify(what));
  }

  async post(path, body) {
    try {
      return await ask(path, this.session, body);
    } catch (error) {
      return { error: error instanceof Refused ? error.message : "ssid does not answer." };
    }
  }

  // Calls `onPicture` with each snapshot, and `onLost` with a text if there is none.
  // Returns when the session ends.
  async follow(onPicture, onLost) {
    for (;;) {
      try {
        onPicture(await ask("api/picture", this.session));
      } catch (error) {
        if (error instanceof Refused) {
          onLost(error.message);
          return;
        }
        console.error(error);
        onLost(kNoAnswer);
      }
      await this.pause();
    }
  }

  // Waits until the next poll is due.
  pause() {
    return new Promise((resolve) => {
      this.wake = () => {
        if (!document.hidden) {
          resolve();
        }
      };
      setTimeout(resolve, document.hidden ? kEveryHidden : kEvery);
    });
  }

  // Polls immediately, after a user action.
  look() {
    this.wake();
  }
}
