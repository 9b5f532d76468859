// Renders a message's text. User content only ever becomes text nodes inside `<bdi>`, so it can't inject HTML or change
// the direction of the surrounding text.

import type { TimelineEntry, TextSpan } from "../../types";
import { nickColorClass } from "../util/nick-color";

/** Matches if the first letter belongs to a right-to-left script. */
const RTL_START = /^\P{L}*[\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufeff\u{10800}-\u{10fff}\u{1e800}-\u{1efff}]/u;

/** Whether a link is safe to open. */
function isSafe(link: string): boolean {
  try {
    return ["http:", "https:"].includes(new URL(link).protocol);
  } catch {
    return false;
  }
}

function Span({ span }: { span: Exclude<TextSpan, { code_block: string }> }) {
  if ("text" in span) return <>{span.text}</>;
  if ("code" in span) return <code>{span.code}</code>;
  if ("highlight" in span) return <mark>{span.highlight}</mark>;
  if ("mention" in span) return <b class={nickColorClass(span.mention.replace(/^@/, ""))}>{span.mention}</b>;
  const url = /^www\./i.test(span.link) ? `https://${span.link}` : span.link;
  if (!isSafe(url)) return <>{span.link}</>;
  return (
    <a href={url} target="_blank" rel="noopener noreferrer">
      {span.link}
    </a>
  );
}

/** Renders runs of inline spans in `<bdi>`, and code blocks in `<pre>` between them. */
export function MessageText({ text }: { text: TextSpan[] }) {
  const parts = [];
  for (let at = 0; at < text.length;) {
    const span = text[at];
    if (span && "code_block" in span) {
      parts.push(
        <pre key={at} tabIndex={0}>
          <bdi>{span.code_block}</bdi>
        </pre>,
      );
      at += 1;
      continue;
    }
    const end = text.findIndex((span, n) => n > at && "code_block" in span);
    const flow = text.slice(at, end < 0 ? text.length : end);
    parts.push(
      <bdi key={at}>
        {flow.map((span, n) => ("code_block" in span ? null : <Span key={n} span={span} />))}
      </bdi>,
    );
    at += flow.length;
  }
  return <>{parts}</>;
}

/** Returns `rtl` for right-to-left text. */
export function directionOf(text: TimelineEntry["text"]): "rtl" | undefined {
  const first = text.flatMap((span) => Object.values(span)).join("");
  return RTL_START.test(first) ? "rtl" : undefined;
}
