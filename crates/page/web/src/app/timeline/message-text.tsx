// Renders a message's text. User content only ever becomes text nodes inside `<bdi>`, so it can't inject HTML or change
// the direction of the surrounding text.

import type { ComponentChildren } from "preact";
import type { TextSpan, TimelineEntry } from "../../types";
import { nickColorClass } from "../util/nick-color";

/** Matches if the first letter belongs to a right-to-left script. */
const RTL_START = /^\P{L}*[\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufeff\u{10800}-\u{10fff}\u{1e800}-\u{1efff}]/u;

/** Where a link leads, in short: its host or mail address. Null if it isn't safe to open. */
function destinationOf(link: string): string | null {
  try {
    const { protocol, host, pathname } = new URL(link);
    if (protocol === "mailto:") return pathname;
    return protocol === "http:" || protocol === "https:" ? host : null;
  } catch {
    return null;
  }
}

const isBlock = (span: TextSpan) => "code_block" in span || "block_quote" in span || "list" in span;

const spans = (all: TextSpan[]) => all.map((span, n) => <Span key={n} span={span} />);

function Span({ span }: { span: TextSpan }) {
  if ("text" in span) return <>{span.text}</>;
  if ("code" in span) return <code>{span.code}</code>;
  if ("highlight" in span) return <mark>{span.highlight}</mark>;
  if ("mention" in span) return <b class={nickColorClass(span.mention.replace(/^@/, ""))}>{span.mention}</b>;
  if ("bold" in span) return <strong>{spans(span.bold)}</strong>;
  if ("italic" in span) return <em>{spans(span.italic)}</em>;
  if ("strikethrough" in span) return <s>{spans(span.strikethrough)}</s>;
  if ("link" in span) {
    const url = /^www\./i.test(span.link) ? `https://${span.link}` : span.link;
    return destinationOf(url) === null ? (
      <>{span.link}</>
    ) : (
      <ExternalLink url={url}>{span.link}</ExternalLink>
    );
  }
  if ("labelled_link" in span) return <LabelledLink {...span.labelled_link} />;
  if ("code_block" in span)
    return (
      <pre tabIndex={0}>
        <bdi>{span.code_block}</bdi>
      </pre>
    );
  if ("block_quote" in span)
    return (
      <blockquote>
        <MessageText text={span.block_quote} />
      </blockquote>
    );
  const { start, items } = span.list;
  const rows = items.map((item, n) => (
    <li key={n}>
      <MessageText text={item} />
    </li>
  ));
  return start === null ? <ul>{rows}</ul> : <ol start={start}>{rows}</ol>;
}

function ExternalLink({
  url,
  title,
  children,
}: {
  url: string;
  title?: string;
  children: ComponentChildren;
}) {
  return (
    <a href={url} title={title} target="_blank" rel="noopener noreferrer">
      {children}
    </a>
  );
}

/** A label can mislead, and a touch screen has no tooltips, so the link's destination always follows it. */
function LabelledLink({ label, url }: { label: TextSpan[]; url: string }) {
  const destination = destinationOf(url);
  if (destination === null) return <>{spans(label)}</>;
  return (
    <>
      <ExternalLink url={url} title={url}>
        <bdi>{spans(label)}</bdi>
      </ExternalLink>{" "}
      <small>
        <bdi dir="ltr">({destination})</bdi>
      </small>
    </>
  );
}

/** Splits a text into blocks and the runs of inline spans between them. */
function partsOf(text: TextSpan[]): (TextSpan | TextSpan[])[] {
  const parts: (TextSpan | TextSpan[])[] = [];
  for (const span of text) {
    const last = parts.at(-1);
    if (isBlock(span)) parts.push(span);
    else if (Array.isArray(last)) last.push(span);
    else parts.push([span]);
  }
  return parts;
}

export function MessageText({ text }: { text: TextSpan[] }) {
  return (
    <>
      {partsOf(text).map((part, n) =>
        Array.isArray(part) ? <bdi key={n}>{spans(part)}</bdi> : <Span key={n} span={part} />,
      )}
    </>
  );
}

/** The text without styles. Quotes and lists keep their marks, and a link's target follows its label. */
export function plainText(text: TextSpan[]): string {
  return partsOf(text)
    .map((part) => [part].flat().map(plainSpan).join(""))
    .join("\n");
}

/** A message as plain text. A file without a caption is represented by its name. */
export const summaryOf = ({ text, file }: TimelineEntry) => plainText(text) || (file?.name ?? "");

function plainSpan(span: TextSpan): string {
  if ("labelled_link" in span) return `${plainText(span.labelled_link.label)} (${span.labelled_link.url})`;
  if ("block_quote" in span) return plainText(span.block_quote).replace(/^/gm, "> ");
  if ("list" in span) {
    const { start, items } = span.list;
    const marker = (n: number) => (start === null ? "-" : `${String(start + n)}.`);
    return items.map((item, n) => `${marker(n)} ${plainText(item).replaceAll("\n", "\n  ")}`).join("\n");
  }
  const [inner = ""] = Object.values<string | TextSpan[]>(span);
  return typeof inner === "string" ? inner : plainText(inner);
}

/** Returns `rtl` for right-to-left text. */
export function directionOf(text: TextSpan[]): "rtl" | undefined {
  return RTL_START.test(plainText(text)) ? "rtl" : undefined;
}
