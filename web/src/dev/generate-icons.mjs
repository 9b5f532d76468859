// Generates the icons in `static/`. Run `node src/dev/generate-icons.mjs` with `chromium` on the PATH. The committed
// PNGs were then reduced to 16 colors (4 bits per pixel) to make them smaller.

import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { URL, fileURLToPath } from "node:url";
import { chromium } from "playwright-core";

const folder = new URL("../../static/", import.meta.url);
const ACCENT = "#00807c";
/** Legible on both dark and light tabs. */
const TAB = "#159a96";
const CALL = "#e5502b";

/** The logo in a 64 × 64 square: three connected servers. `free` is the margin. */
function mark({ free, size, colour, call = "", ground = "" }) {
  const dots = [
    [32, 14],
    [51, 48],
    [13, 48],
  ];
  const path = dots.map(([x, y]) => `${x} ${y}`).join("L");
  const circles = dots
    .filter((_, nth) => !call || nth !== 1)
    .map(([x, y]) => `<circle cx="${x}" cy="${y}" r="${size}" fill="${colour}"/>`);
  const box = `${-free} ${-free} ${64 + 2 * free} ${64 + 2 * free}`;
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="${box}">${ground}<path d="M${path}z" fill="none" stroke="${colour}" stroke-width="4" opacity=".6"/>${circles.join("")}${call}</svg>\n`;
}

const write = (name, what) => writeFileSync(new URL(name, folder), what);
write("icon.svg", mark({ free: 0, size: 13, colour: TAB }));
write(
  "icon-calls.svg",
  mark({ free: 0, size: 13, colour: TAB, call: `<circle cx="45" cy="45" r="19" fill="${CALL}"/>` }),
);

// Systems crop an installed app's icon to a circle or square, so the logo stays in the center.
const ground = `<rect x="-18" y="-18" width="100" height="100" fill="${ACCENT}"/>`;
const app = mark({ free: 18, size: 11, colour: "white", ground });
const browser = await chromium.launch({
  executablePath: execFileSync("which", ["chromium"], { encoding: "utf8" }).trim(),
});
const page = await browser.newPage();
for (const size of [192, 512]) {
  await page.setViewportSize({ width: size, height: size });
  await page.setContent(`<style>body { margin: 0 } svg { display: block; width: ${size}px }</style>${app}`);
  await page.screenshot({ path: fileURLToPath(new URL(`icon-${size}.png`, folder)) });
}
await browser.close();
