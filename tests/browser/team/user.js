// A person with a browser of their own. The same calls work on a laptop and on a phone.

import { WAIT_MS, load } from "../launch.js";

/** Firefox reports these like exceptions: a killed server, and a style that Playwright adds for screenshots. */
const EXPECTED =
  /connection to .*ws:\/\/|CORS request did not succeed|sha256-YjaKGiklmzC6wjXA513HAMmzus8VE61XCOT/;

export class User {
  constructor(name, context, checker, is_phone) {
    Object.assign(this, { name, context, checker, is_phone });
    context.setDefaultTimeout(WAIT_MS);
  }

  async visit(address) {
    this.page = await this.context.newPage();
    this.page.on("pageerror", (error) => {
      if (!EXPECTED.test(String(error))) this.checker.report(this.name, "exception", [error]);
    });
    await load(this.page, address);
  }

  reload() {
    return load(this.page);
  }

  /** The topmost dialog, or else the page. */
  get top() {
    return this.page.locator("body, dialog[open]").last();
  }

  get composer() {
    return this.page.locator("main .composer textarea");
  }

  role(role, name) {
    return this.top.getByRole(role, { name, exact: true });
  }

  /** Clicks buttons, one after another. */
  async click(...names) {
    for (const name of names) await this.role("button", name).click();
  }

  /** Clicks the button that completes a dialog, and waits until that has closed. */
  async submit(name) {
    await this.click(name);
    await this.lose("dialog[open]");
  }

  fill(label, text) {
    return this.top.getByLabel(label, { exact: true }).fill(text);
  }

  /** Waits for a visible element, and returns it. */
  async find(selector, hasText) {
    const found = this.page.locator(selector, { hasText }).filter({ visible: true }).first();
    await found.waitFor();
    return found;
  }

  /** Waits until there is no such element. */
  lose(selector, hasText) {
    return this.page.locator(selector, { hasText }).first().waitFor({ state: "detached" });
  }

  /** Waits until this many images have loaded. */
  async see_images(selector, count = 1) {
    await this.page.waitForFunction(
      ([selector, count]) =>
        [...document.querySelectorAll(selector)].filter((image) => image.naturalWidth > 0).length >= count,
      [selector, count],
    );
  }

  /** Brings the sidebar on screen. */
  async home() {
    while (!(await this.page.locator(".sidebar").isVisible())) {
      await (await this.find(".open-sidebar, .tabs > :first-child, .panel-header > :last-child")).click();
    }
  }

  /** Clicks buttons, starting in the sidebar or the tabs. */
  async from_home(...names) {
    await this.home();
    await this.click(...names);
  }

  async open(conversation) {
    await this.home();
    await (await this.find(".rooms li button", conversation)).click();
    await this.is_in(conversation);
  }

  is_in(conversation) {
    return this.find("main h1", conversation);
  }

  async open_profile(other) {
    await this.from_home("People");
    await this.fill("Search people", other.name.split(" ")[1]);
    await (await this.find(".panel .person-row", other.name)).click();
    await this.find(".profile h2", other.name);
  }

  /** Chooses someone in a dialog, by their family name. */
  async pick(other) {
    await this.top.getByRole("combobox").fill(other.name.split(" ")[1]);
    await (await this.find("[role=option]", other.name)).click();
  }

  async send(text) {
    await this.composer.fill(text);
    await this.click("Send");
  }

  read(text) {
    return this.find(".log .message", text);
  }

  /** Keeps the browser's own picker from opening, because Firefox reports only the first one of each field. */
  async choose_files(button, files) {
    await this.page.evaluate(() => {
      window.picker = null;
      document.onclick = (event) => {
        if (event.target.type !== "file") return;
        event.preventDefault();
        window.picker = event.target;
      };
    });
    await this.click(button);
    const picker = await this.page.waitForFunction(() => window.picker);
    await picker.asElement().setInputFiles(files);
  }

  check(screen) {
    return this.checker.check(this.page, screen);
  }

  async print_screen() {
    console.error(`${this.name} sees: ${(await this.top.innerText()).replace(/\n+/g, " | ")}`);
    await this.checker.save(this.page, `failure-${this.name.split(" ")[0]}`);
  }
}
