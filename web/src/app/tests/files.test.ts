// Attachments: choosing and stripping files, transfers whose servers fail, previews and the viewer.

import { randomBytes } from "node:crypto";
import { readFile } from "node:fs/promises";
import { buffer } from "node:stream/consumers";
import type { Page } from "playwright-core";
import { afterAll, beforeEach, expect, test } from "vitest";
import { fileSummary } from "../../dev/file-fixtures";
import { entry } from "../../dev/conversation-fixtures";
import { FakeFileServers } from "../../dev/fake-file-servers";
import { WAIT_MS } from "../../dev/timeouts";
import type { FileSummary } from "../../types";
import { formatSize } from "../../i18n";
import { isPlainImage } from "../files/metadata";
import { PIECE_BYTES } from "../files/upload";
import {
  PHONE,
  acceptDeletion,
  acceptReaction,
  button,
  clickAction,
  clickInPlusMenu,
  composer,
  entriesOf,
  idOf,
  message,
  rendered,
  reply,
  sent,
  sentActions,
  site,
  submitted,
  suspendLongTimers,
  timeline,
  update,
  violations,
} from "./helpers";

const chatty = await site();
const servers = await FakeFileServers.start();
beforeEach(() => servers.reset());
afterAll(() => {
  servers.close();
  // The browser logs the failures that the tests cause.
  const others = chatty.errors.filter(
    (text) => !/^(Failed to load resource|Access to XMLHttpRequest)/.test(text),
  );
  chatty.errors.splice(0, Infinity, ...others);
});

/** The place that `jpeg` puts in a photo's metadata. */
const LOCATION = "54.3233N 10.1228E";
const GIF = Buffer.from("R0lGODlhAQABAIAAAAAAAP///yH5BAEAAAAALAAAAAABAAEAAAIBRAA7", "base64");

/** Each page gets its own storage, so that no test resumes another's upload. */
async function open(options = {}, scene = ""): Promise<Page> {
  const query = servers.origins.map((origin) => `files=${origin}`).join("&");
  const page = await chatty.open(`/?scene=${scene}&${query}`, { acceptDownloads: true, ...options });
  await picker(page).waitFor({ state: "attached" });
  return page;
}

const picker = (page: Page) => page.locator("input[type=file][multiple]");
const dialog = (page: Page) => page.getByRole("dialog", { name: "Send files" });
const file = (name: string, bytes: Buffer, mimeType = "") => ({ name, buffer: bytes, mimeType });
const sentFiles = async (page: Page) =>
  (await sentActions(page)).flatMap((it) =>
    typeof it === "object" && "send_file" in it ? it.send_file : [],
  );
const receiveFile = (page: Page, summary: FileSummary) =>
  update(page, { add: [{ ...entry("message", "cook", ""), file: summary }] });
const putParts = () => servers.served.filter(({ method }) => method === "PUT").map(({ part }) => part);

async function send(page: Page, ...files: ReturnType<typeof file>[]): Promise<void> {
  await picker(page).setInputFiles(files);
  await button(dialog(page), "Send").click();
  await dialog(page).getByRole("alert").or(page.locator("body:not(:has(dialog))")).waitFor();
}

/** A photo of 1200 by 800 pixels with a location, which its EXIF orientation turns to 800 by 1200. */
async function jpeg(page: Page): Promise<Buffer> {
  const url = await page.evaluate(() => {
    const canvas = Object.assign(document.createElement("canvas"), { width: 1200, height: 800 });
    return canvas.toDataURL("image/jpeg");
  });
  const plain = Buffer.from(url.split(",")[1] ?? "", "base64");
  const orientation = Buffer.from("4d4d002a00000008000101120003000000010006000000000000", "hex");
  const exif = Buffer.concat([Buffer.from("Exif\0\0"), orientation, Buffer.from(LOCATION)]);
  return Buffer.concat([
    plain.subarray(0, 2),
    Buffer.of(0xff, 0xe1, 0, exif.length + 2),
    exif,
    plain.subarray(2),
  ]);
}

/** Silence, as 8-bit samples at 48 kHz. */
function wav(seconds: number): Buffer {
  const head = Buffer.from("RIFF....WAVEfmt \x10\0\0\0\x01\0\x01\0........\x01\0\x08\0data....", "latin1");
  const length = seconds * 48_000;
  for (const [value, at] of [
    [length + 36, 4],
    [48_000, 24],
    [48_000, 28],
    [length, 40],
  ] as const)
    head.writeUInt32LE(value, at);
  return Buffer.concat([head, Buffer.alloc(length, 128)]);
}

async function receivePhotos(page: Page, ...names: string[]): Promise<void> {
  const bytes = await jpeg(page);
  for (const name of names) {
    servers.store(name, bytes);
    await receiveFile(
      page,
      fileSummary({ name, size: bytes.length, dimensions: [800, 1200], thumbnail: [1, ""] }),
    );
  }
}

const loaded = (page: Page, selector: string) =>
  page.waitForFunction(
    (selector) => document.querySelector<HTMLImageElement>(selector)?.naturalWidth,
    selector,
  );

test("sizes are written as in the core", () => {
  const sizes = [0, 999, 1000, 1249, 9949, 9950, 999_499, 999_500, 100_000_000, 2 ** 33];
  expect(sizes.map(formatSize).join()).toBe("0 B,999 B,1 kB,1.2 kB,9.9 kB,10 kB,999 kB,1 MB,100 MB,8.6 GB");
});

test("an upload that waits at a cut-off server follows the session to another", async () => {
  servers.cutOff = 0;
  const page = await open();
  await send(page, file("log.bin", randomBytes(1000)));
  await expect.poll(putParts).toContain("0");
  expect(servers.served.filter(({ server }) => server === 1)).toEqual([]);

  await update(page, { origins: [...servers.origins].reverse() });
  await expect
    .poll(() => sentActions(page))
    .toContainEqual({ report_upload: [expect.anything(), "replicated"] });
});

test("several files are sent in order, and the draft becomes the first one's caption", async () => {
  const page = await open();
  await composer(page).fill("the log");
  const choosing = page.waitForEvent("filechooser");
  await clickInPlusMenu(page, "Attach a file");
  const bytes = randomBytes(PIECE_BYTES + 5);
  await (
    await choosing
  ).setFiles([file("a.pdf", bytes), file("wrong.txt", bytes), file("empty.txt", Buffer.of())]);
  await button(page, "Remove wrong.txt").click();
  await dialog(page).getByLabel("Caption").press("Enter");
  await button(page, "Download a.pdf").waitFor();
  await button(page, "Download empty.txt").waitFor();
  expect((await sentFiles(page)).map(({ file, caption }) => [file.name, caption])).toEqual([
    ["a.pdf", "the log"],
    ["empty.txt", ""],
  ]);
  expect(servers.content("a.pdf").equals(bytes)).toBe(true);
  expect(await composer(page).inputValue()).toBe("");
});

test("a photo is sent upright and without its location, unless the user chooses the original", async () => {
  const page = await open();
  const photo = await jpeg(page);
  await send(page, file("deck.jpg", photo));
  await picker(page).setInputFiles(file("original.jpg", photo));
  const choice = dialog(page).getByLabel("Send the original");
  await choice.check();
  expect(await choice.evaluate((box) => box.checkVisibility({ opacityProperty: true }))).toBe(true);
  await button(dialog(page), "Send").click();
  await button(page, "View original.jpg").and(page.locator(":enabled")).waitFor();
  await button(page, "View deck.jpg").click();
  await loaded(page, ".viewer img");
  expect(await page.locator(".viewer img").evaluate((it: HTMLImageElement) => it.naturalWidth)).toBe(800);
  expect(servers.content("deck.jpg").toString("latin1")).not.toMatch(new RegExp(`Exif|${LOCATION}`));
  expect(servers.content("original.jpg").equals(photo)).toBe(true);
  for (const { file } of await sentFiles(page))
    expect(file).toMatchObject({ dimensions: [800, 1200], thumbnail: expect.any(Array) as unknown });
});

test("a photo that can't be stripped is sent only as the original, and a GIF stays as it is", async () => {
  const page = await open();
  const heic = Buffer.from(`\0\0\0\x18ftypheic${LOCATION}`);
  await send(page, file("dot.gif", GIF));
  await send(page, file("deck.heic", heic));
  await dialog(page).getByText("This browser can't remove the photo's location").waitFor();
  expect((await sentFiles(page)).map(({ file }) => file.name)).toEqual(["dot.gif"]);
  await dialog(page).getByLabel("Send the original").check();
  await button(dialog(page), "Send").click();
  await expect.poll(() => servers.content("deck.heic")).toEqual(heic);
  await expect.poll(() => servers.content("dot.gif")).toEqual(GIF);
});

test("a file over the limit is refused before anything is sent", async () => {
  const page = await open();
  const status = { failed: "the file is 6 MB, but the limit is 5 MB" };
  await reply(page, { check_upload: 6_000_000 }, { upload_checks: [{ size: 6_000_000, status }] });
  await send(page, file("film.bin", Buffer.alloc(6_000_000)));
  await dialog(page).getByText("The file is 6 MB, but the limit is 5 MB.").waitFor();
  expect([await sentFiles(page), servers.served]).toEqual([[], []]);
});

test("offline, a file is queued without waiting for a server to check the limits", async () => {
  const page = await open();
  await page.context().setOffline(true);
  await send(page, file("log.pdf", Buffer.of(1)));
  expect(await sentFiles(page)).toHaveLength(1);
  expect(await sentActions(page)).not.toContainEqual({ check_upload: 1 });
});

/** Delays every write of an upload, until the returned function is called. */
async function blockUploadStore(page: Page): Promise<() => Promise<void>> {
  const block = await page.evaluateHandle(async () => {
    const opening = indexedDB.open("chatty uploads");
    await new Promise((done) => (opening.onsuccess = done));
    const store = opening.result.transaction("kept", "readwrite").objectStore("kept");
    const block = { isOn: true };
    const keepBusy = () => {
      if (block.isOn) store.count().onsuccess = keepBusy;
    };
    keepBusy();
    return block;
  });
  return () => block.evaluate((block) => void (block.isOn = false));
}

test("a file's message waits until the file is stored, and the dialog takes no input meanwhile", async () => {
  const page = await open();
  const caption = dialog(page).getByLabel("Caption");
  await picker(page).setInputFiles(file("one.pdf", Buffer.of(1)));
  await dialog(page).getByText("1 B").waitFor();
  const unblock = await blockUploadStore(page);
  await caption.fill("one");
  await caption.press("Enter");
  await button(dialog(page), "Sending…").waitFor();

  await page.keyboard.type("two");
  await picker(page).setInputFiles(file("two.pdf", Buffer.of(2)));
  await rendered(page);
  expect(await caption.inputValue()).toBe("one");
  expect(await button(page, "Remove one.pdf").isDisabled()).toBe(true);
  expect(await button(page, "Remove two.pdf").count()).toBe(0);
  expect(await sentFiles(page)).toEqual([]);

  await unblock();
  await button(page, "Remove two.pdf").waitFor();
  expect(await caption.inputValue()).toBe("");
  expect((await sentFiles(page)).map(({ file, caption }) => [file.name, caption])).toEqual([
    ["one.pdf", "one"],
  ]);
});

test("a file that storage refuses is stored once it recovers, and the user is warned until then", async () => {
  const page = await open();
  await page.context().setOffline(true);
  const refusal = await page.evaluateHandle(() => Object.getOwnPropertyDescriptors(IDBObjectStore.prototype));
  await page.evaluate(() => {
    IDBObjectStore.prototype.put = () => {
      throw new DOMException("full", "QuotaExceededError");
    };
  });
  await send(page, file("one.pdf", Buffer.of(1)));
  const notice = page.getByText("Don't close or reload this tab");
  await notice.waitFor();
  expect(await page.evaluate(() => dispatchEvent(new Event("beforeunload", { cancelable: true })))).toBe(
    false,
  );

  await refusal.evaluate((methods) => void Object.defineProperties(IDBObjectStore.prototype, methods));
  await notice.waitFor({ state: "detached" });
  const keys = await page.evaluate(async () => {
    const opening = indexedDB.open("chatty uploads");
    await new Promise((done) => (opening.onsuccess = done));
    const listing = opening.result.transaction("kept").objectStore("kept").getAllKeys();
    await new Promise((done) => (listing.onsuccess = done));
    return listing.result as string[];
  });
  expect(keys).toContainEqual(expect.stringMatching(/^file /));
});

test("closing the dialog while its file is being stored sends nothing", async () => {
  const page = await open();
  await picker(page).setInputFiles(file("one.pdf", Buffer.of(1)));
  await dialog(page).getByText("1 B").waitFor();
  const unblock = await blockUploadStore(page);
  await button(dialog(page), "Send").click();
  await button(dialog(page), "Close").click();
  await dialog(page).waitFor({ state: "detached" });

  await unblock();
  await send(page, file("two.pdf", Buffer.of(2)));
  expect((await sentFiles(page)).map(({ file }) => file.name)).toEqual(["two.pdf"]);
});

test("files can be pasted, dropped, chosen with /upload, and sent to a thread", async () => {
  const page = await open({}, "discussion");
  const transfer = (method: "paste" | "drop", selector: string, types: string[] = []) =>
    page.locator(selector).evaluate(
      (target, [method, types]) => {
        const data = new DataTransfer();
        data.items.add(new File(["soup"], `${[method, ...types].join()}.txt`));
        for (const type of types) data.setData(type, "soup");
        const options = { bubbles: true, cancelable: true, clipboardData: data, dataTransfer: data };
        target.dispatchEvent(
          method === "paste" ? new ClipboardEvent(method, options) : new DragEvent(method, options),
        );
      },
      [method, types] as const,
    );
  await transfer("paste", "main textarea", ["text/plain", "text/html"]);
  await transfer("paste", "main textarea");
  await transfer("drop", ".send-files");
  await button(dialog(page), "Send").click();
  await dialog(page).waitFor({ state: "detached" });

  const choosing = page.waitForEvent("filechooser");
  await composer(page).fill("/upload");
  await composer(page).press("Enter");
  expect(await submitted(page)).toEqual(["/upload"]);
  await page.evaluate(() => window.stub.pickFile());
  await (await choosing).setFiles(file("command.txt", Buffer.of(1)));
  await button(dialog(page), "Send").click();
  await dialog(page).waitFor({ state: "detached" });

  await button(page, "2 replies").click();
  await transfer("drop", ".thread");
  await button(dialog(page), "Send").click();
  await dialog(page).waitFor({ state: "detached" });
  expect((await sentFiles(page)).map(({ file, in_thread }) => [file.name, in_thread])).toEqual([
    ["paste.txt", false],
    ["drop.txt", false],
    ["command.txt", false],
    ["drop.txt", true],
  ]);
});

test("an upload continues on another server, and after a reload, without sending a piece twice", async () => {
  const page = await open();
  const bytes = randomBytes(6 * PIECE_BYTES);
  servers.fault = ({ server, part }) =>
    Number(part) >= 4 ? "hang" : server === 0 && Number(part) >= 2 && "drop";
  await send(page, file("log.pdf", bytes));
  await expect.poll(() => putParts().sort()).toEqual(["0", "1", "2", "3", "hashes"]);
  await page.getByText(/^Uploading, .* of 3.1 MB$/).waitFor();
  page.on("dialog", (question) => void question.accept());
  servers.fault = () => false;
  await page.reload();
  await button(page, "Download log.pdf").waitFor();
  expect(putParts().sort()).toEqual(["0", "1", "2", "3", "4", "5", "hashes"]);
  expect(servers.content("log.pdf").equals(bytes)).toBe(true);
  const stored = () =>
    page.evaluate(async () => {
      const done = <T>(request: IDBRequest<T>) =>
        new Promise<T>((callback) => (request.onsuccess = () => callback(request.result)));
      const database = await done(indexedDB.open("chatty uploads"));
      return done(database.transaction("kept").objectStore("kept").count());
    });
  await expect.poll(stored).toBe(0);
});

test("a refused file that is taken over from a closed tab is uploaded when it is retried", async () => {
  const page = await open();
  const context = await page.context().browser()?.newContext();
  if (!context) throw new Error("the page has no browser");
  const openTab = async () => {
    const tab = await context.newPage();
    tab.setDefaultTimeout(WAIT_MS);
    await tab.goto(page.url());
    await picker(tab).waitFor({ state: "attached" });
    return tab;
  };

  const first = await openTab();
  servers.fault = () => ({ code: "no_space", reason: "" });
  await send(first, file("log.pdf", Buffer.of(1)));
  await button(first, "Retry").waitFor();
  const uploads = await first.evaluate(() => window.stub.state.uploads);

  // Each tab asks for the lock of a stored file when it starts. Only after the refusal does the first tab close.
  await context.addInitScript(() => {
    const request = navigator.locks.request.bind(navigator.locks);
    const watched = async (name: string, options: LockOptions, callback: LockGrantedCallback<unknown>) => {
      const result = await request(name, options, callback);
      if (name.startsWith("chatty upload ")) Object.assign(window, { wasRefused: true });
      return result;
    };
    Object.assign(navigator.locks, { request: watched });
  });
  const second = await openTab();
  await second.waitForFunction(() => "wasRefused" in window);
  await first.close();

  servers.fault = () => false;
  await update(second, { uploads });
  await update(second, { uploads: uploads.map((upload) => ({ ...upload, error: null })) });
  await sent(second, { report_upload: [uploads[0]?.id ?? 0, "replicated"] });
  expect(servers.content("log.pdf").equals(Buffer.of(1))).toBe(true);
});

test("a refused upload says why and can be retried, and cancelling removes the message", async () => {
  const page = await open();
  servers.fault = () => ({ code: "no_space", reason: "the disk is nearly full" });
  await send(page, file("log.pdf", Buffer.of(1)));
  await page.getByText("Upload failed: this chat is out of storage space").waitFor();
  servers.fault = ({ server }) => server === 0 && { code: "no_space", reason: "" };
  await button(page, "Retry").click();
  await button(page, "Download log.pdf").waitFor();

  const failed = page.waitForEvent("requestfailed", (request) => request.method() === "PUT");
  const started = new Promise(
    (done) => (servers.fault = ({ method }) => method === "PUT" && (done(null), "hang")),
  );
  await send(page, file("slow.pdf", Buffer.of(2)));
  await started;
  await button(page, "Cancel upload").click();
  await failed;
  await timeline(page).getByTitle("slow.pdf").waitFor({ state: "detached" });
});

test("an upload that no server's disk takes says so, and can be retried", async () => {
  const refusal = { code: "unavailable", reason: "any text", cause: "disk" };
  const page = await open();
  servers.fault = ({ method }) => method === "PUT" && refusal;
  await send(page, file("log.pdf", Buffer.of(1)));
  await page.getByText("Upload failed: no server can store files right now").waitFor();

  servers.fault = ({ server }) => server === 0 && refusal;
  await button(page, "Retry").click();
  await button(page, "Download log.pdf").waitFor();
  expect(servers.content("log.pdf")).toEqual(Buffer.of(1));
});

test.each([
  ["413", "a proxy refused its size"],
  ["hidden 413", "the connection keeps breaking off"],
] as const)("an upload that a proxy answers with a %s says what to change", async (fault, reason) => {
  const page = await open();
  servers.fault = ({ part }) => part === "0" && fault;
  await send(page, file("log.pdf", Buffer.of(1)));
  await page.getByText(new RegExp(`Upload failed: .?${reason}.*client_max_body_size`)).waitFor();

  servers.fault = () => false;
  await button(page, "Retry").click();
  await button(page, "Download log.pdf").waitFor();
});

test.each([200, 403, 404, 405])(
  "an upload that gets a proxy's page with status %i can be retried",
  async (status) => {
    const page = await open();
    servers.fault = ({ method }) => method === "PUT" && status;
    await send(page, file("log.pdf", Buffer.of(1)));
    await page.getByText(/Upload failed: .?a proxy refused the request/).waitFor();

    // The proxy of a restarting server is only a reason to wait.
    let failures = 4;
    servers.fault = ({ method }) => method === "PUT" && failures-- > 0 && 502;
    await button(page, "Retry").click();
    await button(page, "Download log.pdf").waitFor();
    expect(servers.content("log.pdf")).toEqual(Buffer.of(1));
  },
);

test("a download continues on another server where it stopped", async () => {
  const page = await open();
  const bytes = randomBytes(4_000_000);
  servers.store("page.html", bytes);
  servers.fault = ({ server }) => server === 0 && "stall";
  await receiveFile(page, fileSummary({ name: "page.html", size: bytes.length }));
  const saving = page.waitForEvent("download");
  await button(page, "Download page.html").click();
  await page.waitForFunction(() => document.querySelector("progress")?.value);
  servers.disconnect();
  const saved = await saving;
  expect(saved.suggestedFilename()).toBe("page.html");
  expect((await buffer(await saved.createReadStream())).equals(bytes)).toBe(true);
  expect(servers.served.map(({ server, offset }) => [server, offset > 0])).toEqual([[1, true]]);

  servers.fault = () => ({ code: "forbidden", reason: "you no longer have access" });
  await button(page, "Download page.html").click();
  await page.getByText("Download failed: you no longer have access").waitFor();
});

test("a thumbnail has its size before it arrives, and comes from the next server if one is silent", async () => {
  const page = await open();
  servers.fault = ({ server }) => server === 0 && "hang";
  await receivePhotos(page, "deck.jpg");
  const before = await page.locator(".preview").boundingBox();
  expect([Math.round(before?.width ?? 0), Math.round(before?.height ?? 0)]).toEqual([213, 320]);
  await update(page, { origins: servers.origins.toReversed() });
  await loaded(page, ".preview img");
  expect(await page.locator(".preview").boundingBox()).toEqual(before);
});

test("the viewer follows the arrow keys, zooms, and closes with Escape, Back or a deletion", async () => {
  const page = await open();
  servers.fault = ({ server }) => server === 0 && "drop";
  await receivePhotos(page, "one.jpg", "two.jpg");
  const viewer = (name: string) => page.getByRole("dialog", { name });
  await button(page, "View two.jpg").click();
  await page.keyboard.press("ArrowLeft");
  await viewer("one.jpg").waitFor();
  await loaded(page, ".viewer img");
  await page.locator(".viewer img").click();
  await expect.poll(async () => (await page.locator(".viewer img").boundingBox())?.height).toBe(1200);
  await page.keyboard.press("Escape");
  await viewer("one.jpg").waitFor({ state: "detached" });

  await button(page, "View one.jpg").click();
  await viewer("one.jpg").waitFor();
  await page.goBack();
  await viewer("one.jpg").waitFor({ state: "detached" });
  await page.goForward();
  await viewer("one.jpg").waitFor();
  await page.keyboard.press("ArrowRight");
  await viewer("two.jpg").waitFor();
  await page.goBack();
  await viewer("two.jpg").waitFor({ state: "detached" });
  await viewer("one.jpg").waitFor({ state: "detached" });

  await button(page, "View two.jpg").click();
  await viewer("two.jpg").waitFor();
  await update(page, { here: { entries: (await entriesOf(page)).slice(0, -1) } });
  await viewer("two.jpg").waitFor({ state: "detached" });
});

test("the viewer's route waits for the file's ticket", async () => {
  const page = await open();
  await receivePhotos(page, "one.jpg");
  await page.evaluate(async () => {
    const { file, link } = window.stub.here.entries.at(-1) ?? {};
    if (!file || !link) return;
    const { ticket } = file;
    file.ticket = null;
    location.hash += `?viewer=${link}`;
    await new Promise((resolve) => addEventListener("hashchange", resolve));
    file.ticket = ticket;
    window.stub.update({});
  });
  await page.getByRole("dialog", { name: "one.jpg" }).waitFor();
});

test("a phone offers the camera, and swipes through the viewer", async () => {
  const page = await open(PHONE);
  const choosing = page.waitForEvent("filechooser");
  await clickInPlusMenu(page, "Take a photo");
  expect(await (await choosing).element().getAttribute("capture")).toBe("environment");
  await receivePhotos(page, "one.jpg", "two.jpg");
  await button(page, "View two.jpg").tap();
  const swipe = (right: number, down: number) =>
    page.locator(".viewer-stage").evaluate(
      (target, { right, down }) => {
        const at = (clientX: number, clientY: number) => [
          new Touch({ identifier: 0, target, clientX, clientY }),
        ];
        target.dispatchEvent(new TouchEvent("touchstart", { touches: at(100, 100) }));
        target.dispatchEvent(new TouchEvent("touchend", { changedTouches: at(100 + right, 100 + down) }));
      },
      { right, down },
    );
  await swipe(150, 10);
  await page.getByRole("dialog", { name: "one.jpg" }).waitFor();
  await swipe(10, 150);
  await page.getByRole("dialog").waitFor({ state: "detached" });
});

test("audio seeks, and continues at the same position on another server", async () => {
  const page = await open();
  const bytes = wav(600);
  servers.store("bell.wav", bytes);
  servers.fault = ({ server, offset }) => server === 0 && (offset > 0 ? "hang" : "stall");
  await receiveFile(page, fileSummary({ name: "bell.wav", size: bytes.length }));
  const audio = page.locator("audio");
  await audio.click({ position: { x: 24, y: 19 } });
  const time = () => audio.evaluate((audio: HTMLAudioElement) => audio.currentTime);
  await expect.poll(time).toBeGreaterThan(0);
  await audio.evaluate((audio: HTMLAudioElement) => (audio.currentTime = 500));
  await expect.poll(time).toBeGreaterThan(500.1);
  expect(await audio.getAttribute("src")).toContain(servers.origins[1]);
});

test("a video gets a thumbnail, and plays in the viewer", async () => {
  const page = await open();
  await suspendLongTimers(page);
  await send(page, file("waves.webm", await readFile("src/dev/waves.webm"), "video/webm"));
  await button(page, "Play waves.webm").click();
  const time = () => page.locator("video").evaluate((video: HTMLVideoElement) => video.currentTime);
  await expect.poll(time).toBeGreaterThan(0);
  expect(await page.getByText("can play only the sound").count()).toBe(0);
  expect((await sentFiles(page))[0]?.file).toMatchObject({
    dimensions: [64, 48],
    thumbnail: expect.any(Array) as unknown,
  });
});

test("a file shows when it is unfinished, and its extension stays last and visible", async () => {
  const page = await open();
  await receiveFile(page, {
    ...fileSummary({ name: `${"תמונה ".repeat(30)}.jpg.exe`, size: 9 }),
    state: "incomplete",
  });
  const card = page.locator(".file-card");
  await card.getByText("Upload not finished").waitFor();
  expect(await card.getByRole("button").count()).toBe(0);
  const [box, stem, extension] = await Promise.all(
    [card, card.locator(".file-name bdi"), card.getByText(".exe")].map((it) => it.boundingBox()),
  );
  if (!box || !stem || !extension) throw new Error("the name is not shown");
  expect(stem.x + stem.width).toBeLessThanOrEqual(extension.x + 1);
  expect(extension.x + extension.width).toBeLessThan(box.x + box.width);
});

test("removing a file's caption doesn't offer to delete the message", async () => {
  const page = await open();
  await composer(page).fill("the log");
  await send(page, file("log.pdf", Buffer.of(1)));
  await button(page, "Download log.pdf").waitFor();
  const edit = await idOf(message(page, "the log"));
  await reply(page, { start_edit: edit }, { here: { composer_mode: { edit }, draft: "the log" } });
  await clickAction(message(page, "the log"), "Edit");
  await page.getByLabel("Edit message").fill("");
  await page.keyboard.press("Enter");
  expect(await sentActions(page)).toContain("submit");
});

test.each(["light", "dark"])(
  "files, their dialog and the viewer pass axe in the %s theme",
  async (colorScheme) => {
    const page = await open({ colorScheme });
    await receivePhotos(page, "one.jpg", "two.jpg");
    await receiveFile(page, fileSummary({ name: "log.pdf", size: 9 }));
    await receiveFile(page, fileSummary({ name: "voice-message-7s.webm", size: 9 }));
    await receiveFile(page, fileSummary({ name: "dot.gif", size: 9, dimensions: [1, 1] }));
    servers.fault = ({ method }) => method === "PUT" && "hang";
    await send(page, file("deck.jpg", await jpeg(page)));
    await button(page, "Cancel upload").waitFor();
    expect(await violations(page)).toEqual([]);
    await picker(page).setInputFiles(file("deck.jpg", await jpeg(page)));
    await dialog(page).locator("img").waitFor();
    expect(await violations(page)).toEqual([]);
    await page.keyboard.press("Escape");
    await button(page, "View two.jpg").click();
    await loaded(page, ".viewer img");
    expect(await violations(page)).toEqual([]);
  },
);

test("a command is not sent as a caption", async () => {
  const page = await open();
  await picker(page).setInputFiles(file("a.txt", Buffer.of(1)));
  const caption = dialog(page).getByLabel("Caption");
  await dialog(page).getByText("Preparing…").waitFor({ state: "hidden" });
  await caption.fill("/msg cook private");
  await caption.press("Enter");
  await dialog(page).getByText("A caption can't start with a single slash").waitFor();
  await caption.fill("/var/log is full");
  await caption.press("Enter");
  await button(page, "Download a.txt").waitFor();
  expect((await sentFiles(page)).map(({ caption }) => caption)).toEqual(["/var/log is full"]);
});

test("a caption with an ambiguous name is asked about before its file is sent", async () => {
  const page = await open();
  await update(page, { nameWarnings: { "@Dan look": "@Dan notifies nobody." } });
  await picker(page).setInputFiles(file("a.txt", Buffer.of(1)));
  const caption = dialog(page).getByLabel("Caption");
  await dialog(page).getByText("Preparing…").waitFor({ state: "hidden" });
  await caption.fill("@Dan look");
  await caption.press("Enter");
  await dialog(page).getByText("@Dan notifies nobody.").waitFor();
  expect(await sentFiles(page)).toEqual([]);
  await caption.fill("@dan2 look");
  await caption.press("Enter");
  await button(page, "Download a.txt").waitFor();
  expect((await sentFiles(page)).map(({ caption }) => caption)).toEqual(["@dan2 look"]);
});

test("choosing the original of one photo leaves the others stripped", async () => {
  const page = await open();
  const heic = Buffer.from(`\0\0\0\x18ftypheic${LOCATION}`);
  await picker(page).setInputFiles([file("a.heic", heic), file("b.jpg", await jpeg(page))]);
  await dialog(page).locator("li", { hasText: "a.heic" }).getByLabel("Send the original").check();
  await button(dialog(page), "Send").click();
  await button(page, "View b.jpg").and(page.locator(":enabled")).waitFor();
  await expect.poll(() => servers.content("a.heic")).toEqual(heic);
  expect(servers.content("b.jpg").toString("latin1")).not.toContain(LOCATION);
});

test.each(["png", "jpeg"])(
  "a tall %s is sent unchanged, unless it holds more than the picture",
  async (type) => {
    const page = await open();
    const url = await page.evaluate((type) => {
      const canvas = Object.assign(document.createElement("canvas"), { width: 1440, height: 16_000 });
      return canvas.toDataURL(`image/${type}`);
    }, type);
    const plain = Buffer.from(url.split(",")[1] ?? "", "base64");
    expect(isPlainImage(Buffer.concat([plain, Buffer.from(LOCATION)]))).toBe(false);
    await send(page, file("tall", plain));
    await expect.poll(() => servers.content("tall").equals(plain)).toBe(true);
  },
);

test("a photo is not redrawn on a canvas that returns a pattern", async () => {
  const page = await open();
  const photo = await jpeg(page);
  await page.evaluate(() => {
    CanvasRenderingContext2D.prototype.getImageData = () => new ImageData(4, 4);
  });
  await send(page, file("deck.jpg", photo));
  await dialog(page).getByText("This browser can't remove the photo's location").waitFor();
  expect(await sentFiles(page)).toEqual([]);
});

test("photos that are sent together form an album, in which each is still a message", async () => {
  const page = await open();
  const photo = await jpeg(page);
  await composer(page).fill("The pier");
  await send(page, ...["a.jpg", "b.jpg", "c.jpg"].map((name) => file(name, photo)));
  await page.getByRole("group", { name: "Album of 3 photos" }).waitFor();
  await message(page, "The pier").waitFor();
  const tile = (name: string) => page.locator(".tile", { has: button(page, `View ${name}`) });
  await acceptReaction(tile("b.jpg"), "👍");
  await acceptDeletion(tile("a.jpg"));
  await clickAction(tile("b.jpg"), "More actions");
  await button(page, "React with 👍").click();
  await clickAction(tile("a.jpg"), "More actions");
  for (const label of ["Delete…", "Delete"]) await button(page, label).click();
  await page.getByRole("group", { name: "Album of 2 photos" }).waitFor();
  await button(tile("b.jpg"), "👍 1: bosun").waitFor();
  await receivePhotos(page, "other.jpg");
  await button(page, "View other.jpg").waitFor();
  expect(await page.locator(".tile").count()).toBe(2);
});

test("a GIF plays by itself unless it is large or motion is reduced, and can be paused", async () => {
  const page = await open({ reducedMotion: "no-preference" });
  for (const [name, size] of Object.entries({ "large.gif": 9_000_000, "small.gif": 99 })) {
    servers.store(name, GIF);
    await receiveFile(page, fileSummary({ name, size, dimensions: [1, 1], thumbnail: [1, ""] }));
  }
  await loaded(page, "img[src$='small.gif']");
  await page.emulateMedia({ reducedMotion: "reduce" });
  await page.locator("img[src$='.gif']").waitFor({ state: "detached" });
  expect(servers.served.filter(({ part }) => !part).map(({ name }) => name)).toEqual(["small.gif"]);
  await page.getByText("GIF, 9 MB").click();
  await loaded(page, "img[src$='large.gif']");
  await button(page, "Pause GIF").click();
  await page.locator("img[src$='.gif']").waitFor({ state: "detached" });
});

test.each([
  ["black", 255],
  ["white", 34],
])("a transparent image in %s gets a contrasting background", async (ink, grey) => {
  const page = await open();
  const url = await page.evaluate((fillStyle) => {
    const canvas = document.createElement("canvas");
    Object.assign(canvas.getContext("2d") ?? {}, { fillStyle });
    canvas.getContext("2d")?.fillText("Deck plan", 50, 50);
    return canvas.toDataURL();
  }, ink);
  await send(page, file("plan.png", Buffer.from(url.split(",")[1] ?? "", "base64")));
  await button(page, "View plan.png").click();
  const background = () => page.locator(".viewer img").evaluate((it) => getComputedStyle(it).backgroundColor);
  await expect.poll(background).toBe(`rgb(${[grey, grey, grey].join(", ")})`);
  const corner = await page.locator(".preview img").evaluate((image: HTMLImageElement) => {
    const context = document.createElement("canvas").getContext("2d");
    context?.drawImage(image, 0, 0);
    return context?.getImageData(0, 0, 1, 1).data[0];
  });
  expect(corner).toBeCloseTo(grey, -1);
});

test("a damaged or huge image is refused with the reason, unless it is sent as the original", async () => {
  const page = await open();
  const huge = Buffer.from(GIF);
  for (const at of [6, 8]) huge.writeUInt16LE(16_000, at);
  await send(page, file("cut.gif", GIF.subarray(0, 8)), file("huge.gif", huge));
  for (const hasText of ["This image is damaged", "more than 210 megapixels"])
    await dialog(page).locator("li", { hasText }).getByLabel("Send the original").click();
  expect(await sentFiles(page)).toEqual([]);
  await button(dialog(page), "Send").click();
  await button(page, "Download huge.gif").waitFor();
});

/** Starts to record a tone. */
async function startRecording(page: Page, type = "audio/webm"): Promise<void> {
  await page.evaluate((type) => {
    const isSupported = MediaRecorder.isTypeSupported.bind(MediaRecorder);
    MediaRecorder.isTypeSupported = (asked) => asked.startsWith(type) && isSupported(asked);
    navigator.mediaDevices.getUserMedia = () => {
      const context = new AudioContext();
      const [tone, microphone] = [context.createOscillator(), context.createMediaStreamDestination()];
      tone.connect(microphone);
      tone.start();
      Object.assign(window, { microphone: microphone.stream });
      return Promise.resolve(microphone.stream);
    };
  }, type);
  await clickInPlusMenu(page, "Record a voice message");
  await page.getByText(/0:(?!00).. \/ 5:00/).waitFor();
}

const microphoneReleased = (page: Page) =>
  page.waitForFunction(() => !(window as unknown as { microphone: MediaStream }).microphone.active);

test.each(["audio/webm", "audio/mp4"])(
  "a voice message is recorded as %s, heard, sent and played",
  async (type) => {
    const page = await open();
    const play = async () => {
      await button(page, "Play voice message").click();
      await page.waitForFunction(() => document.querySelector("audio")?.currentTime);
    };
    await composer(page).fill("a draft");
    await startRecording(page, type);
    await button(page, "Stop").click();
    await microphoneReleased(page);
    await play();
    await button(page, "Send").click();
    await page
      .locator(".voice-message")
      .getByText(/^0:(?!00)/)
      .waitFor();
    await play();
    expect(await composer(page).inputValue()).toBe("a draft");
  },
);

test("an unplayable voice message leaves no player behind", async () => {
  const page = await open();
  // Chromium pauses an element that has failed, and WebKit doesn't.
  await page.evaluate(() =>
    Object.defineProperty(HTMLMediaElement.prototype, "paused", { get: () => false }),
  );
  const name = "voice-message-9s.m4a";
  servers.store(name, Buffer.alloc(4000, 7));
  await receiveFile(page, { ...fileSummary({ name, size: 4000 }), media_type: "audio/mp4" });
  await button(page, "Play voice message").click();
  await page.getByText("This can't be played here").waitFor();
  await rendered(page);
  expect(await page.locator("audio").count()).toBe(0);
});

test("a recording stops at the limit or in another conversation, and waits in its own", async () => {
  const page = await open();
  await startRecording(page);
  await page.keyboard.press("Alt+4");
  await microphoneReleased(page);
  await startRecording(page);
  await page.evaluate(() => void (performance.now = () => 1e6));
  await page.getByText("The recording stopped at the time limit.").waitFor();
  await button(page, "Discard recording").click();
  await page.keyboard.press("Alt+3");
  await button(page, "Play voice message").waitFor();
  expect(await violations(page)).toEqual([]);
  expect(await sentFiles(page)).toEqual([]);
});

test("recording says what is missing", async () => {
  const page = await open();
  const errors = { NotAllowedError: "is blocked", NotFoundError: "No microphone", insecure: "(https)" };
  for (const [name, text] of Object.entries(errors)) {
    await page.evaluate((name) => {
      navigator.mediaDevices.getUserMedia = () => Promise.reject(new DOMException("", name));
      if (name === "insecure") Object.defineProperty(window, "isSecureContext", { value: false });
    }, name);
    await clickInPlusMenu(page, "Record a voice message");
    await page.getByRole("alert").getByText(text).waitFor();
    await button(page, "Dismiss").click();
  }
});
