// The text of an event, with full names in place of the nicknames.

import type { JSX } from "preact";
import type { TimelineEntry } from "../../types";
import { AuthorName } from "../components/author-name";
import { MessageText } from "../timeline/message-text";
import { splitAtName } from "./names";

export function EventText({ author, target, text }: TimelineEntry): JSX.Element {
  const [first, ...rest] = text;
  const start = first && "text" in first ? first.text : "";
  const after = start.slice(author?.nick.length);
  if (!author || author.tag || !start.startsWith(author.nick) || /^\w/.test(after))
    return <MessageText text={text} />;
  const parts = target && splitAtName(after, target.nick);
  return (
    <>
      <AuthorName author={author} />
      {parts?.[0]}
      {parts && <AuthorName author={target} />}
      <MessageText text={[{ text: parts?.[1] ?? after }, ...rest]} />
    </>
  );
}
