// What all tests of the page need: a site for each file, and what a person looks at.

import type { Page } from "playwright-core";
import { afterAll, afterEach, expect } from "vitest";
import type { ConversationId } from "../../types";
import type { FakeSession } from "../../dev/fake-session";
import { type Site, site as newSite } from "../../dev/test-site";

declare global {
  interface Window {
    fake: FakeSession;
  }
}

/** The page for the tests of a file. */
export async function site(): Promise<Site> {
  const chatty = await newSite();
  afterEach(({ task }) => chatty.leave(task.result?.state === "fail" ? "all" : "own"));
  afterAll(async () => {
    await chatty.close();
    // Nothing broke the policy.
    expect(chatty.complaints).toEqual([]);
  });
  return chatty;
}

export const PHONE = { viewport: { width: 375, height: 700 }, hasTouch: true, isMobile: true };

export const composer = (page: Page) => page.getByRole("textbox", { name: /^Message to/ });
export const timeline = (page: Page) => page.getByRole("log");
export const heading = (page: Page) => page.getByRole("heading", { level: 1 }).textContent();
export const texts = (page: Page) => page.locator(".line .text").allTextContents();
/** What the page asked of the session. */
export const sentActions = (page: Page) => page.evaluate(() => window.fake.sentActions);
/** The cook says something. */
export const receive = (page: Page, text: string, conversationId?: ConversationId) =>
  page.evaluate(([text, conversationId]) => window.fake.receive("cook", text, conversationId), [
    text,
    conversationId,
  ] as const);
/** Waits until what happened is drawn. */
export const rendered = (page: Page) =>
  page.evaluate(() => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done))));
