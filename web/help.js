/** Turns the user guide into a page that every server serves, so that it needs no internet. */

import { readFileSync } from "node:fs";
import { basename } from "node:path";

import { marked } from "marked";

const GUIDE = new URL("../docs/use/user-guide.md", import.meta.url);

/** Returns the page. `write_picture` takes a picture's name and contents, and returns its address. */
export function help_page(write_picture) {
  const walkTokens = (token) => {
    if (token.type === "link") throw new Error(`the user guide links to ${token.href}, which servers lack`);
    if (token.type === "image")
      token.href = write_picture(basename(token.href), readFileSync(new URL(token.href, GUIDE)));
  };
  let contents = "";
  const body = marked
    .parse(readFileSync(GUIDE, "utf8"), { walkTokens })
    .replace(/<h2>(.*)<\/h2>/g, (_, title) => {
      const id = title.toLowerCase().replace(/\W+/g, "-");
      contents += `<li><a href="#${id}">${title}</a></li>`;
      return `<h2 id="${id}">${title}</h2>`;
    })
    .replace("</p>", () => `</p><nav id="contents" aria-label="Contents"><ul>${contents}</ul></nav>`);
  const page = readFileSync(new URL("static/help.html", import.meta.url), "utf8");
  return page.replace("<!-- guide -->", () => body);
}
