// Keeps a page up to date. The server sends the whole page anew, and only what differs is changed, so that focus,
// scrolling, open details and typed text stay. The list under the pointer keeps its order.
// Filters and sorting change the page in the same way, and times are shown in the reader's time zone.
"use strict";

(() => {
  const GOING_AWAY = 1001;
  const LOG_IN_AGAIN = 4000; // A shared view wants the login proxy to see this user again.
  const FIRST_RETRY_MS = 3000;
  const LONGEST_RETRY_MS = 30000;
  const SILENCE_MS = 20000; // The server sends a page every ten seconds at least.
  const PARKED_MS = 60000; // A pointer that rests for so long holds nothing, as on a screen on the wall.
  const TYPING_MS = 200;
  const ROWS = "tbody > tr, li";
  const TIME = /\b(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d))/;
  const VERBATIM = "code, pre, textarea, select, svg, h1, a, time, .mono";

  let socket = null;
  let retry = FIRST_RETRY_MS;
  let hasAsked = false;
  let silence = 0;
  let latest = null; // The body that the server sent last.
  let pointer = null;
  let parking = 0;
  let heldList = null;
  let isHeldBack = false;
  let shift = 0;
  let typing = 0;
  let visiting = null; // Aborts the request for another filter or order.

  const notices = () => document.getElementById("notices");

  function localTime(text) {
    const date = new Date(text);
    if (Number.isNaN(date.getTime())) return text;
    const year = date.getFullYear() === new Date().getFullYear() ? undefined : "numeric";
    return date.toLocaleString([], { year, month: "short", day: "numeric", hour: "numeric", minute: "2-digit" });
  }

  // Times also stand inside of the scheduler's messages, so they are looked for in all text. The tooltip keeps the exact one.
  function withLocalTimes(body) {
    for (const one of body.querySelectorAll("time[title]")) one.title = localTime(one.dateTime);
    const walker = document.createTreeWalker(body, NodeFilter.SHOW_TEXT);
    const texts = [];
    while (walker.nextNode()) texts.push(walker.currentNode);
    for (const node of texts.filter((one) => TIME.test(one.data) && !one.parentElement.closest(VERBATIM))) {
      const shown = (text) =>
        Object.assign(document.createElement("time"), { dateTime: text, title: text, textContent: localTime(text) });
      node.replaceWith(...node.data.split(TIME).map((text, index) => (index % 2 ? shown(text) : text)));
    }
    return body;
  }

  function keyOf(node) {
    if (node.nodeType !== Node.ELEMENT_NODE) return null;
    const link = node.matches(ROWS) ? node.querySelector("a[href]") : null;
    const key = node.getAttribute("id") || node.getAttribute("data-key") || link?.getAttribute("href");
    return key ? `${node.nodeName} ${key}` : null;
  }

  // Returns for each new child the old one that it stands for: by key, or else the next one of its kind.
  function pairs(old, fresh) {
    const kindOf = (node) => keyOf(node) ?? node.nodeName;
    const left = new Map();
    for (const child of [...old.childNodes].reverse()) {
      const kind = kindOf(child);
      if (!left.has(kind)) left.set(kind, []);
      left.get(kind).push(child);
    }
    return [...fresh.childNodes].map((child) => [left.get(kindOf(child))?.pop(), child]);
  }

  function morphChildren(old, fresh) {
    const wanted = pairs(old, fresh).map(([own, child]) => (own ? morph(own, child) : document.importNode(child, true)));
    const staying = new Set(wanted);
    if (old === heldList) return holdOrder(old, wanted, staying);
    for (const child of [...old.childNodes]) if (!staying.has(child)) child.remove();
    let place = old.firstChild;
    for (const child of wanted) {
      if (child === place) place = place.nextSibling;
      else old.insertBefore(child, place);
    }
  }

  // Rows that are gone stay, struck out, and new ones come last.
  function holdOrder(list, wanted, staying) {
    isHeldBack = true;
    for (const row of list.children) if (!staying.has(row)) row.classList.add("gone");
    list.append(...wanted.filter((row) => row.parentNode !== list && row.nodeType === Node.ELEMENT_NODE));
  }

  function morph(old, fresh) {
    if (old.nodeType !== Node.ELEMENT_NODE) {
      if (old.nodeValue !== fresh.nodeValue) old.nodeValue = fresh.nodeValue;
      return old;
    }
    const isBeingChosen = old.nodeName === "SELECT" && old === document.activeElement;
    if (isBeingChosen || old.hasAttribute("data-own") || old.isEqualNode(fresh)) return old;
    const isUsers = (name) => name === "style" || (name === "open" && old.nodeName === "DETAILS");
    for (const name of old.getAttributeNames()) {
      if (!fresh.hasAttribute(name) && !isUsers(name)) old.removeAttribute(name);
    }
    for (const { name, value } of fresh.attributes) {
      if (old.getAttribute(name) !== value && !isUsers(name)) old.setAttribute(name, value);
    }
    const choice = old.nodeName === "SELECT" ? old.value : null;
    morphChildren(old, fresh);
    if (choice !== null && [...old.options].some((option) => option.value === choice)) old.value = choice;
    return old;
  }

  // Returns the row or link that the user may be about to click.
  function aimedAt() {
    const element = pointer && document.elementFromPoint(pointer.x, pointer.y);
    return element?.closest("main") ? (element.closest(ROWS) ?? element.closest("a, summary, button")) : null;
  }

  function moveMain(pixels) {
    shift = pixels;
    const style = document.querySelector("main").style;
    style.position = shift ? "relative" : "";
    style.top = shift ? `${shift}px` : "";
  }

  // Makes a change, and keeps what is under the pointer in its place, whatever grows or shrinks above it.
  function steadily(change) {
    const aim = aimedAt();
    const top = aim?.getBoundingClientRect().top;
    const focus = document.activeElement;
    heldList = aim?.matches(ROWS) && keyOf(aim) ? aim.parentNode : null;
    change();
    if (focus !== document.activeElement && focus?.isConnected) focus.focus({ preventScroll: true });
    if (!aim?.isConnected) return moveMain(0);
    const moved = () => aim.getBoundingClientRect().top - top;
    if (Math.abs(moved()) >= 1) window.scrollBy({ top: moved(), behavior: "instant" });
    if (Math.abs(moved()) >= 1) moveMain(shift - moved());
  }

  function show() {
    steadily(() => {
      isHeldBack = false;
      morphChildren(document.body, latest);
    });
  }

  function take(html) {
    const page = new DOMParser().parseFromString(html, "text/html");
    latest = withLocalTimes(page.body);
    document.title = page.title;
  }

  function release() {
    const aim = aimedAt();
    if (isHeldBack && aim?.parentNode !== heldList) show();
    else if (shift && !aim) moveMain(0);
  }

  function point(place) {
    pointer = place;
    clearTimeout(parking);
    if (place) parking = setTimeout(() => point(null), PARKED_MS);
    if (isHeldBack || shift) release();
  }

  function tell(state) {
    steadily(() => {
      for (const name of ["lost", "ended"]) document.getElementById(`notice-${name}`).hidden = name !== state;
      document.body.classList.toggle("stale", state !== null);
    });
  }

  // A hidden tab asks for nothing, and so costs the server nothing.
  function ask() {
    if (hasAsked || document.hidden || socket?.readyState !== WebSocket.OPEN) return;
    if (!notices().hasAttribute("data-live")) return;
    hasAsked = true;
    silence = setTimeout(() => tell("lost"), SILENCE_MS);
    socket.send(notices().dataset.version);
  }

  function connect() {
    const own = new WebSocket(`${location.protocol.replace("http", "ws")}//${location.host}${location.pathname}${location.search}`);
    socket = own;
    own.onopen = () => {
      if (socket !== own) return own.close();
      retry = FIRST_RETRY_MS;
      hasAsked = false;
      tell(null);
      ask();
    };
    own.onmessage = ({ data }) => {
      if (socket !== own) return;
      take(data);
      clearTimeout(silence);
      if (document.body.classList.contains("stale")) tell(null);
      show();
      hasAsked = false;
      ask();
    };
    own.onclose = ({ code }) => {
      if (socket !== own) return;
      clearTimeout(silence);
      if (code === LOG_IN_AGAIN) return connect();
      // The next dra ui has another token, so there is nothing to try again.
      if (code === GOING_AWAY) return tell("ended");
      tell("lost");
      setTimeout(() => socket === own && connect(), retry);
      retry = Math.min(2 * retry, LONGEST_RETRY_MS);
    };
  }

  function disconnect() {
    const own = socket;
    socket = null;
    clearTimeout(silence);
    if (own?.readyState === WebSocket.OPEN) own.close();
  }

  // Shows this page with another query. Whatever goes wrong is left to the browser, as without this script.
  async function visit(url) {
    visiting?.abort();
    const { signal } = (visiting = new AbortController());
    disconnect();
    history.replaceState(null, "", url);
    try {
      const answer = await fetch(url, { signal, redirect: "error" });
      if (!answer.ok) throw new Error(answer.statusText);
      take(await answer.text());
    } catch {
      if (!signal.aborted) location.reload();
      return;
    }
    // The user has asked for other rows, so none is held in its place.
    heldList = null;
    isHeldBack = false;
    morphChildren(document.body, latest);
    connect();
  }

  function filter(form) {
    clearTimeout(typing);
    const url = new URL(form.action);
    url.search = new URLSearchParams([...new FormData(form)].filter(([, value]) => value));
    visit(url);
  }

  document.addEventListener("input", ({ target }) => {
    if (target.form?.id !== "filters") return;
    clearTimeout(typing);
    typing = setTimeout(filter, target.nodeName === "SELECT" ? 0 : TYPING_MS, target.form);
  });
  document.addEventListener("submit", (event) => {
    if (event.target.id !== "filters") return;
    event.preventDefault();
    filter(event.target);
  });
  document.addEventListener("click", (event) => {
    const link = event.target.closest("a.sort");
    if (!link || event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
    event.preventDefault();
    visit(link.href);
  });
  document.addEventListener("pointermove", (event) => {
    point(event.pointerType === "touch" ? null : { x: event.clientX, y: event.clientY });
  });
  document.documentElement.addEventListener("pointerleave", () => point(null));
  document.addEventListener("visibilitychange", ask);
  window.addEventListener("pageshow", connect);
  window.addEventListener("pagehide", disconnect);
  withLocalTimes(document.body);
})();
