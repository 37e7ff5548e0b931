/** A message can quote its input, which may be as large as a file. */
const messageLengthMax = 65_536;

/** Shortens a message for a log or a terminal. Hide its secrets first, because half a secret is not recognized. */
export function limitMessage(text: string): string {
	if (text.length <= messageLengthMax) return text;
	return `${text.slice(0, messageLengthMax)}... (cut after ${messageLengthMax} of ${text.length} characters)`;
}
