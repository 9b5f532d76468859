// The message composer. The session stores each conversation's draft; this component holds only the cursor. The text is
// never changed during IME composition.

import { Component, createRef } from "preact";
import type { ActiveConversation } from "../../types";
import { type PasswordIntent, passwordIntentOf } from "../dialogs/account";
import { type TextAndCursor, commonPrefix, applyCompletion, wordOf } from "./completion";
import { SHORTCUTS_COMMANDS, isMac } from "../input/shortcuts";
import { InputHistory } from "./input-history";
import { type ChatSession, conversationKey } from "../chat-session";

/** Drafts longer than this are synced to the session once per `THROTTLE_MS` instead of on every keystroke. */
const THROTTLE_LENGTH = 20_000;
const THROTTLE_MS = 300;
/** The longest insertion that is made undoable. */
const UNDOABLE_LENGTH = 2000;
/** The most suggestions that are shown. */
const SUGGESTIONS_MAX = 30;

interface Props {
  /** Receives this component's instance. */
  handle: { current: Composer | null };
  /** Called after mounting, before the first paint. */
  onMount: () => void;
  conversation: ActiveConversation;
  session: ChatSession;
  /** Called after a message or command was submitted. */
  onSent: () => void;
  /** Opens the list of keyboard shortcuts. */
  onKeys: () => void;
  /** Called when the user starts to type a command that takes a password. */
  onPassword: (intent: PasswordIntent) => void;
}

interface Suggestions {
  names: string[];
  /** The index of the selected name, or -1. */
  at: number;
}

export class Composer extends Component<Props, { suggestions: Suggestions | null }> {
  override state: { suggestions: Suggestions | null } = { suggestions: null };
  #area = createRef<HTMLTextAreaElement>();
  #history = new InputHistory();
  #isComposing = false;
  /** Whether a physical Shift key is held. */
  #isShiftDown = false;
  /** The draft that was last synced to the session. */
  #syncedText = "";
  #syncedAt = 0;
  #flushTimer: ReturnType<typeof setTimeout> | undefined;

  focus(): void {
    this.#area.current?.focus();
  }

  /** Syncs pending edits to the session. Call it before any action that may switch conversations. */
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

  /** Shows the session's draft in the text area. */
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

  /** Replaces the text as an edit that the browser can undo. Only the part that differs is replaced. */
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
    // A long undoable insertion takes browsers about a second.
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

  /** Shows suggestions while a word with a prefix is typed: `@co`, `#de`, `/jo`. */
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

  /** Handles Tab: completes the common prefix, then lists the candidates. Returns whether there were any. */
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

  /** Handles keys for the suggestion list. Returns whether the key was handled. */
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

  /** Handles keys for the text area. Returns whether the key was handled. */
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

  /** Steps through the input history if the arrow key would move the cursor out of the text. */
  #recall(area: HTMLTextAreaElement, by: -1 | 1): boolean {
    const { value, selectionStart, selectionEnd } = area;
    const isOneRow = !value.includes("\n") && area.scrollHeight < 2 * rowOf(area);
    const isAtEdge = by < 0 ? selectionEnd === 0 : selectionStart === value.length;
    const text = isOneRow || isAtEdge ? this.#history.step(by, value) : null;
    if (text === null) return false;
    this.#write({ text, at: text.length });
    return true;
  }

  /** Sends the draft or runs it as a command. An invalid command stays in the composer. */
  send = () => {
    const { session, onSent, onKeys } = this.props;
    const now = () => session.show({ count: 0, last: null }).active;
    this.flush();
    const submitted = this.#syncedText;
    const before = now();
    // The draft was replaced since the last render, as after a user lookup. The user didn't mean to send this one.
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
    // An invalid command is still in the composer. It may contain a password, so keep it out of the history.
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

/** Replaces the selection. `execCommand` is deprecated, but no other API preserves undo. */
// eslint-disable-next-line @typescript-eslint/no-deprecated
const insert = (text: string) => document.execCommand(text ? "insertText" : "delete", false, text);

/** An iPad calls itself a Mac, but no Mac has a touch screen. */
const isIos = () => isMac() && (navigator.maxTouchPoints > 1 || !navigator.userAgent.includes("Macintosh"));

const rowOf = (area: HTMLTextAreaElement) => Number.parseFloat(getComputedStyle(area).lineHeight) || 24;

/** Resizes the text area to its content in browsers without `field-sizing`. */
function fit(area: HTMLTextAreaElement) {
  if (CSS.supports("field-sizing", "content")) return;
  area.style.height = "auto";
  area.style.height = `${String(area.scrollHeight)}px`;
}
