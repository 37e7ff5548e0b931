/** Reads the entries of the reference pages, so that tests can compare them with the code. */

/** A heading that consists of names in backticks, with the text below it. */
export interface Entry {
	readonly names: readonly string[];
	readonly text: string;
}

export const namesIn = (text: string) => [...text.matchAll(/`([^`]+)`/g)].map(([, name = ""]) => name);

export function entriesOf(page: string): Entry[] {
	return page.split(/^#{2,} /m).flatMap((part) => {
		const [heading = "", ...lines] = part.split("\n");
		return heading.startsWith("`") ? [{ names: namesIn(heading), text: lines.join("\n") }] : [];
	});
}

/** Returns the section with this second-level heading, including its subsections. */
export function sectionOf(page: string, heading: string): string {
	const section = page.split(/^## /m).find((part) => part.startsWith(`${heading}\n`));
	if (section === undefined) throw new Error(`the page has no section "${heading}"`);
	return section;
}
