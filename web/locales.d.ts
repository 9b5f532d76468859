/** The codes of all languages, such as `de`. */
export function languages(): string[];

/** All Fluent files of a language as one, without comments. */
export function messages(language: string): string;
