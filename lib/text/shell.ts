/** Puts text in single quotes, so that a POSIX shell reads it as one word. */
export function quoteForShell(text: string): string {
	return `'${text.replaceAll("'", "'\\''")}'`;
}

/** Quotes a word only if it needs it, for commands that people read. zsh would expand a leading `=`. */
export function shellWord(word: string): string {
	return /^(?!=)[\w@%+=:,./-]+$/.test(word) ? word : quoteForShell(word);
}
