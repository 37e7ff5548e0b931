import { listAll, listWithMore } from "../lib/text/lists.ts";

/** Formats a number with its noun: `1 service`, `1,200 services`. */
export function pluralize(number: number, noun: string): string {
	return `${number.toLocaleString("en")} ${noun}${number === 1 ? "" : "s"}`;
}

/** Lists up to `max` names and counts the rest: `a, b, c and 2 more`. */
export function listNames(names: readonly string[], max = 3): string {
	return names.length > max ? listWithMore(names, max) : listAll(names);
}

export function capitalize(text: string): string {
	return text.charAt(0).toUpperCase() + text.slice(1);
}

/** Makes the blanks at the ends of a name's parts visible, so that two different names do not look the same. */
export function showBlanks(name: string): string {
	return name.replaceAll(/\s+/g, (blanks, at: number) => {
		const isAtEnd = [name[at - 1], name[at + blanks.length]].some((next) => next === undefined || next === "/");
		return isAtEnd ? "␣".repeat(blanks.length) : blanks;
	});
}
