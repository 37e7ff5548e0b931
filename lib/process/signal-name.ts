import { constants } from "node:os";

/** Parses a signal name, case-insensitively and with or without `SIG`. Returns undefined if there is no such signal. */
export function tryParseSignal(text: string): NodeJS.Signals | undefined {
	const upper = text.toUpperCase();
	const name = upper.startsWith("SIG") ? upper : `SIG${upper}`;
	return Object.hasOwn(constants.signals, name) ? (name as NodeJS.Signals) : undefined;
}

/** Returns whether the text means "no signal", as it does in consul-template. */
export function isNoSignal(text: string): boolean {
	return text === "" || text.toUpperCase() === "SIGNULL";
}
