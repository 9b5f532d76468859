// Splits code into coloured tokens. It runs in a worker, because crafted code can keep a grammar's regular expressions
// busy for minutes. The page imports it only to learn its address.

import hljs from "highlight.js/lib/common";
import clojure from "highlight.js/lib/languages/clojure";
import dart from "highlight.js/lib/languages/dart";
import dockerfile from "highlight.js/lib/languages/dockerfile";
import dos from "highlight.js/lib/languages/dos";
import elixir from "highlight.js/lib/languages/elixir";
import haskell from "highlight.js/lib/languages/haskell";
import http from "highlight.js/lib/languages/http";
import nginx from "highlight.js/lib/languages/nginx";
import powershell from "highlight.js/lib/languages/powershell";
import protobuf from "highlight.js/lib/languages/protobuf";
import scala from "highlight.js/lib/languages/scala";

export interface Source {
  language: string;
  code: string;
}

/** A piece of the code and its kind, such as `keyword`. The kind of plain text is empty. */
export type Token = [text: string, kind: string];

export const WORKER_URL = import.meta.url;

const MORE_LANGUAGES = {
  clojure,
  dart,
  dockerfile,
  dos,
  elixir,
  haskell,
  http,
  nginx,
  powershell,
  protobuf,
  scala,
};
/** The library writes nothing but spans and these entities. */
const ENTITIES: Record<string, string> = {
  "&amp;": "&",
  "&lt;": "<",
  "&gt;": ">",
  "&quot;": '"',
  "&#x27;": "'",
};

function tokensOf({ language, code }: Source): Token[] | null {
  if (!hljs.getLanguage(language)) return null;
  const tokens: Token[] = [];
  const open: string[] = [];
  for (const [part] of hljs.highlight(code, { language }).value.matchAll(/<[^>]*>|[^<]+/g)) {
    if (part.startsWith("</")) open.pop();
    else if (part.startsWith("<")) open.push(/hljs-([\w-]+)/.exec(part)?.[1] ?? "");
    else tokens.push([part.replace(/&[^;]+;/g, (entity) => ENTITIES[entity] ?? entity), open.at(-1) ?? ""]);
  }
  return tokens.map(([text]) => text).join("") === code ? tokens : null;
}

if ("WorkerGlobalScope" in globalThis) {
  for (const [name, grammar] of Object.entries(MORE_LANGUAGES)) hljs.registerLanguage(name, grammar);
  addEventListener("message", ({ data }: MessageEvent<Source>) => postMessage(tokensOf(data)));
  postMessage(null);
}
