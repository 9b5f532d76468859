// The box to write in. Its text belongs to the conversation in front and is kept by the session; only the cursor is
// kept here. While a letter is composed from several keys, nothing touches the text.

import { Component, createRef } from "preact";
import type { ActiveConversation } from "../../types";
import { type PasswordIntent, passwordIntentOf } from "../dialogs/account";
import { type TextAndCursor, commonPrefix, applyCompletion, wordOf } from "./completion";
import { SHORTCUTS_COMMANDS, isMac } from "../input/shortcuts";
import { InputHistory } from "./input-history";
import { type ChatSession, conversationKey } from "../chat-session";

/** Texts longer than this are handed on once in `PAUSE_MS`, and not at every key. */
const THROTTLE_LENGTH = 20_000;
const THROTTLE_MS = 300;
const UNDOABLE_LENGTH = 2000;
/** Names offered at once. */
const SUGGESTIONS_MAX = 30;

interface Props {
  /** Where the page finds it. */
  handle: { current: Composer | null };
  /** It is there, before the first picture. */
  onMount: () => void;
  conversation: ActiveConversation;
  session: ChatSession;
  /** Something was said, and is to be seen. */
  onSent: () => void;
  /** Somebody asks for the list of keys. */
  onKeys: () => void;
  /** A password is about to be typed. */
  onPassword: (intent: PasswordIntent) => void;
}

interface Suggestions {
  names: string[];
  /** -1: none yet. */
  at: number;
}

export class Composer extends Component<Props, { suggestions: Suggestions | null }> {
  override state: { suggestions: Suggestions | null } = { suggestions: null };
  #area = createRef<HTMLTextAreaElement>();
  #history = new InputHistory();
  #isComposing = false;
  /** Whether a physical Shift key is held. */
  #isShiftDown = false;
  /** What the session was told last, and when. */
  #syncedText = "";
  #syncedAt = 0;
  #flushTimer: ReturnType<typeof setTimeout> | undefined;

  focus(): void {
    this.#area.current?.focus();
  }

  /** Hands on what was not handed on yet. To be called before anything that may lead elsewhere. */
  flush = (): void => {
    clearTimeout(this.#flushTimer);
    this.#flushTimer = undefined;
    const text = this.#area.current?.value ?? "";
    if (text === this.#syncedText) return;
    this.#syncedText = text;
    this.#syncedAt = performance.now();
    this.props.session.act({ set_draft: text });
    // Only a command can have a password, so most keystrokes need no snapshot.
    this.#mask(text.includes("/") ? this.props.session.show({ count: 0, last: null }).active : null);
  };

  /** Shows the text as dots if it may contain a password. This can't wait for the next render. */
  #mask(active: ActiveConversation | null) {
    const area = this.#area.current;
    if (area) area.spellcheck = !area.classList.toggle("secret", active?.draft_has_password ?? false);
  }

  override componentDidMount() {
    this.props.handle.current = this;
    this.props.onMount();
    this.#loadDraft(this.props.conversation);
  }

  override componentWillUnmount() {
    this.props.handle.current = null;
  }

  override componentDidUpdate(before: Props) {
    const { conversation } = this.props;
    if (before.conversation === conversation) return;
    const isOther = conversationKey(before.conversation.id) !== conversationKey(conversation.id);
    if (isOther) this.setState({ suggestions: null });
    const isWriting = this.#isComposing || this.#flushTimer !== undefined;
    if (isOther || (conversation.draft !== this.#syncedText && !isWriting)) this.#loadDraft(conversation);
  }

  /** Puts the draft of the session into the box. */
  #loadDraft(active: ActiveConversation) {
    const { draft } = active;
    this.#mask(active);
    const area = this.#area.current;
    clearTimeout(this.#flushTimer);
    this.#flushTimer = undefined;
    this.#syncedText = draft;
    if (!area || area.value === draft) return;
    area.value = draft;
    area.setSelectionRange(draft.length, draft.length);
    fit(area);
  }

  /** Puts another text in, so that the browser can undo it. Only the difference is touched. */
  #write({ text, at }: TextAndCursor) {
    const area = this.#area.current;
    if (!area) return;
    const { value } = area;
    const most = Math.min(value.length, text.length);
    let from = 0;
    while (from < most && value[from] === text[from]) from += 1;
    let rest = 0;
    while (rest < most - from && value[value.length - 1 - rest] === text[text.length - 1 - rest]) rest += 1;
    const piece = text.slice(from, text.length - rest);
    area.focus();
    area.setSelectionRange(from, value.length - rest);
    // Browsers take a second for a long piece.
    if (piece.length > UNDOABLE_LENGTH || !insert(piece)) area.value = text;
    area.setSelectionRange(at, at);
    this.#onInput();
  }

  #typed(): TextAndCursor {
    const area = this.#area.current;
    return { text: area?.value ?? "", at: area?.selectionStart ?? 0 };
  }

  #onInput = () => {
    const area = this.#area.current;
    if (!area) return;
    const intent = passwordIntentOf(area.value);
    if (intent) {
      area.value = "";
      this.props.onPassword(intent);
    }
    fit(area);
    const isSoon = performance.now() - this.#syncedAt < THROTTLE_MS;
    if (area.value.length <= THROTTLE_LENGTH || !isSoon) this.flush();
    else this.#flushTimer ??= setTimeout(this.flush, THROTTLE_MS);
    this.#suggest();
  };

  /** Offers names while a word with a mark is typed: `@co`, `#de`, `/jo`. */
  #suggest() {
    const typed = this.#typed();
    const word = this.#isComposing || typed.text.length > THROTTLE_LENGTH ? "" : wordOf(typed);
    const names = /^[@#/]/.test(word) ? this.props.session.complete(typed.text.slice(0, typed.at)) : [];
    const isUseful = names.length > 0 && names[0] !== word;
    if (isUseful || this.state.suggestions)
      this.setState({ suggestions: isUseful ? { names: names.slice(0, SUGGESTIONS_MAX), at: -1 } : null });
  }

  #choose(name: string) {
    this.#write(applyCompletion(this.#typed(), name));
    this.setState({ suggestions: null });
  }

  /** Tab: completes the word as far as all names agree, then offers them. Returns whether it did anything. */
  #complete(): boolean {
    const typed = this.#typed();
    const word = wordOf(typed);
    const names = word ? this.props.session.complete(typed.text.slice(0, typed.at)) : [];
    const [first] = names;
    if (first === undefined) return false;
    if (names.length === 1) {
      this.#choose(first);
      return true;
    }
    const more = commonPrefix(word, names);
    const from = typed.at - word.length;
    if (more !== word)
      this.#write({
        text: typed.text.slice(0, from) + more + typed.text.slice(typed.at),
        at: from + more.length,
      });
    this.setState({ suggestions: { names: names.slice(0, SUGGESTIONS_MAX), at: 0 } });
    return true;
  }

  #onKey = (event: KeyboardEvent) => {
    const area = this.#area.current;
    if (!area) return;
    this.#trackShift(event);
    if (this.#onSuggestionKey(event) || this.#onTextKey(event, area)) event.preventDefault();
  };

  #trackShift = (event: KeyboardEvent) => {
    if (event.code.startsWith("Shift")) this.#isShiftDown = event.type === "keydown";
    else if (!event.shiftKey) this.#isShiftDown = false;
  };

  /** Whether no modifier is held. The on-screen keyboard of iOS reports Shift wherever a sentence may start. */
  #isPlain(event: KeyboardEvent): boolean {
    const hasShift = event.shiftKey && (this.#isShiftDown || !isIos());
    return !event.ctrlKey && !event.altKey && !event.metaKey && !hasShift;
  }

  /** Keys for the names on offer. Returns whether it was one. */
  #onSuggestionKey(event: KeyboardEvent): boolean {
    const { suggestions } = this.state;
    if (!suggestions || !this.#isPlain(event)) return false;
    const { names, at } = suggestions;
    const chosen = names[at];
    if (event.key === "ArrowDown") this.setState({ suggestions: { names, at: (at + 1) % names.length } });
    else if (event.key === "ArrowUp")
      this.setState({ suggestions: { names, at: (Math.max(at, 0) || names.length) - 1 } });
    else if (event.key === "Tab") this.#choose(chosen ?? names[0] ?? "");
    else if (event.key === "Enter" && chosen !== undefined) this.#choose(chosen);
    else if (event.key === "Escape") this.setState({ suggestions: null });
    else return false;
    event.stopPropagation();
    return true;
  }

  /** Keys for the text. Returns whether it was one that the browser does not know. */
  #onTextKey(event: KeyboardEvent, area: HTMLTextAreaElement): boolean {
    if ((event.key === "Enter" && event.altKey) || (event.key === "j" && event.ctrlKey)) {
      return insert("\n");
    }
    if (!this.#isPlain(event)) return false;
    switch (event.key) {
      case "Enter":
        this.send();
        return true;
      case "Tab":
        return area.selectionStart === area.selectionEnd && this.#complete();
      case "ArrowUp":
        return this.#recall(area, -1);
      case "ArrowDown":
        return this.#recall(area, 1);
      default:
        return false;
    }
  }

  /** Brings back an earlier text, if the arrow key leads out of the present one. */
  #recall(area: HTMLTextAreaElement, by: -1 | 1): boolean {
    const { value, selectionStart, selectionEnd } = area;
    const isOneRow = !value.includes("\n") && area.scrollHeight < 2 * rowOf(area);
    const isAtEdge = by < 0 ? selectionEnd === 0 : selectionStart === value.length;
    const text = isOneRow || isAtEdge ? this.#history.step(by, value) : null;
    if (text === null) return false;
    this.#write({ text, at: text.length });
    return true;
  }

  /** Says what stands in the box, or carries it out. What could not be understood stays in it. */
  send = () => {
    const { session, onSent, onKeys } = this.props;
    const now = () => session.show({ count: 0, last: null }).active;
    this.flush();
    const submitted = this.#syncedText;
    const before = now();
    // Somebody, or nobody, was found since the last picture: the new text in the box was not to be said.
    if (before && before.draft !== submitted) {
      this.#loadDraft(before);
      return;
    }
    if (SHORTCUTS_COMMANDS.includes(submitted.trim())) {
      session.act({ set_draft: "" });
      onKeys();
    } else {
      session.act("submit");
    }
    const conversation = now();
    if (conversation) this.#loadDraft(conversation);
    // A text that was not understood is still in the box. It may be a password, so it is not remembered.
    if (this.#syncedText !== submitted && !before?.draft_has_password) this.#history.add(submitted);
    this.setState({ suggestions: null });
    onSent();
  };

  override render({ conversation }: Props, { suggestions }: { suggestions: Suggestions | null }) {
    return (
      <form
        class="box"
        onSubmit={(event) => {
          event.preventDefault();
          this.send();
          this.focus();
        }}
      >
        {suggestions && (
          <ul class="offer" id="offer" role="listbox" aria-label="Suggestions">
            {suggestions.names.map((name, at) => (
              <li
                key={name}
                id={suggestionId(at)}
                role="option"
                aria-selected={at === suggestions.at}
                onPointerDown={(event) => {
                  event.preventDefault();
                  this.#choose(name);
                }}
              >
                <bdi>{name}</bdi>
              </li>
            ))}
          </ul>
        )}
        {conversation.read_only_reason !== null && conversation.draft && (
          <p class="silence">
            <bdi>{conversation.read_only_reason}</bdi>
          </p>
        )}
        <textarea
          ref={this.#area}
          rows={1}
          dir="auto"
          aria-label={`Message to ${conversation.name}`}
          aria-autocomplete="list"
          aria-controls={suggestions ? "offer" : undefined}
          aria-activedescendant={
            suggestions && suggestions.at >= 0 ? suggestionId(suggestions.at) : undefined
          }
          placeholder={conversation.read_only_reason ?? `Message ${conversation.name}`}
          enterkeyhint="send"
          autocomplete="off"
          onInput={this.#onInput}
          onKeyDown={this.#onKey}
          onKeyUp={this.#trackShift}
          onBlur={this.flush}
          onCompositionStart={() => (this.#isComposing = true)}
          onCompositionEnd={() => {
            this.#isComposing = false;
            this.#onInput();
          }}
        />
        <button type="submit">Send</button>
      </form>
    );
  }
}

const suggestionId = (at: number) => `offer-${String(at)}`;

/** Puts a text in the place of what is selected. No newer way lets the browser undo it. */
// eslint-disable-next-line @typescript-eslint/no-deprecated
const insert = (text: string) => document.execCommand(text ? "insertText" : "delete", false, text);

/** An iPad calls itself a Mac, but no Mac has a touch screen. */
const isIos = () => isMac() && (navigator.maxTouchPoints > 1 || !navigator.userAgent.includes("Macintosh"));

const rowOf = (area: HTMLTextAreaElement) => Number.parseFloat(getComputedStyle(area).lineHeight) || 24;

/** Lets the box grow with its text where the style sheet can't. */
function fit(area: HTMLTextAreaElement) {
  if (CSS.supports("field-sizing", "content")) return;
  area.style.height = "auto";
  area.style.height = `${String(area.scrollHeight)}px`;
}
