import { wrapped } from "../output/wrap.ts";
import type { NoFacts } from "./facts.ts";
import { critical, type Finding } from "./finding.ts";

/** The advice for the case that the agent cannot be queried. */
const adviceWithoutFacts: Readonly<Record<NoFacts["code"], string>> = {
	AGENT_UNREACHABLE:
		"start it (disco agent), or give its address with -http-addr. If it ended by itself, the last lines of its log say why. Keep its data folder",
	AGENT_SILENT: "it hangs, or a firewall drops the packets; look at its log and at the machine's load",
	NOT_AN_AGENT: "another program has the port; give the agent's address with -http-addr",
	PORT_TAKEN: "stop the other program (ss -lntup shows it), or choose another port in the agent's configuration",
	TOKEN_REFUSED:
		"give a token that may read agents, nodes and services with -token; in a secure cluster, copy ~/.config/disco/profile.json from the first machine",
};

export function findingWithoutFacts({ code, text }: NoFacts): Finding {
	return critical(code, text, adviceWithoutFacts[code]);
}

/** Limits how many findings with the same code are printed. The others are only counted. */
const shownPerCodeMax = 5;

/** Returns the findings as text: code, fault and advice. */
export function findingsText(found: readonly Finding[], width: number): string {
	const counts = new Map<string, number>();
	let text = "";
	// Findings with the same advice are one block; a blank line divides blocks.
	let isNewBlock = false;
	for (const [at, { code, text: fault, advice }] of found.entries()) {
		const count = (counts.get(code) ?? 0) + 1;
		counts.set(code, count);
		if (count <= shownPerCodeMax) {
			if (isNewBlock) text += "\n";
			text += wrapped(`${code}: ${fault}`, { indent: "", width });
			// The same advice in a row is printed once.
			const next = found[at + 1];
			const isRepeated = next?.code === code && next.advice === advice && count < shownPerCodeMax;
			isNewBlock = !isRepeated;
			if (!isRepeated) text += wrapped(advice, { indent: "    ", width });
		}
	}
	if ([...counts.values()].some((count) => count > shownPerCodeMax)) text += "\n";
	for (const [code, count] of counts) {
		if (count > shownPerCodeMax) text += `${code}: ${count - shownPerCodeMax} more; -format=json lists all\n`;
	}
	return text;
}

/** Returns the list of the things that could not be checked from here; empty if there are none. */
export function uncheckedText(unchecked: readonly string[], width: number): string {
	if (unchecked.length === 0) return "";
	return `Unknown, because it cannot be checked from here:\n${unchecked.map((text) => wrapped(text, { indent: "    ", width })).join("")}`;
}

/** Returns the findings for `-format=json`. */
export function findingsJson(found: readonly Finding[]): readonly object[] {
	return found.map(({ code, severity, text, advice }) => ({
		Code: code,
		Severity: severity,
		Text: text,
		Advice: advice,
	}));
}
