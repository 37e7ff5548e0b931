import { oneLine } from "../../lib/terminal/columns.ts";
import { wrapText } from "../../lib/terminal/wrap.ts";
import { showInvisible } from "../../lib/text/index.ts";
import type { Finding } from "./finding.ts";

/** Limits how many findings with the same code are printed. The others are only counted. */
const shownPerCodeMax = 5;

/** Formats the findings as text, each with its code, description and advice. */
export function formatFindings(findings: readonly Finding[], width: number): string {
	const counts = new Map<string, number>();
	let text = "";
	// Findings with the same advice form one block, and a blank line separates blocks.
	let isNewBlock = false;

	for (const [index, { code, text: description, advice }] of findings.entries()) {
		const count = (counts.get(code) ?? 0) + 1;
		counts.set(code, count);
		if (count <= shownPerCodeMax) {
			if (isNewBlock) text += "\n";
			text += wrapText(`${code}: ${oneLine(description)}`, { indent: "", width });

			// Consecutive findings with the same advice print it only once, after the last of them.
			const next = findings[index + 1];
			const nextSharesAdvice = next?.code === code && next.advice === advice && count < shownPerCodeMax;
			isNewBlock = !nextSharesAdvice;
			if (!nextSharesAdvice)
				text += wrapText(advice.split("\n").map(showInvisible).join("\n"), { indent: "    ", width });
		}
	}

	if ([...counts.values()].some((count) => count > shownPerCodeMax)) text += "\n";
	for (const [code, count] of counts) {
		if (count > shownPerCodeMax)
			text += `${code}: ${count - shownPerCodeMax} more; use -format=json to list them all\n`;
	}
	return text;
}

/** Formats the list of things that could not be checked from here. Returns an empty string if there are none. */
export function formatUnchecked(unchecked: readonly string[], width: number): string {
	if (unchecked.length === 0) return "";
	return `The following cannot be checked from here:\n${unchecked.map((text) => wrapText(text, { indent: "    ", width })).join("")}`;
}

/** Returns the findings for `-format=json`. */
export function findingsToJson(findings: readonly Finding[]): readonly object[] {
	return findings.map(({ code, severity, text, advice }) => ({
		Code: code,
		Severity: severity,
		Text: text,
		Advice: advice,
	}));
}
