import { DiscoError } from "../../lib/errors.ts";
import { tryParseListenAddress } from "../../lib/net/listen-address.ts";
import { tryParseWait } from "../../lib/options/wait.ts";
import { isNoSignal, tryParseSignal } from "../../lib/process/signal-name.ts";
import type { WaitLayer } from "./layer.ts";
import type { WaitConfig } from "./types.ts";

/** Reads the listen address of `-http`: `PORT`, `:PORT` or `HOST:PORT`. Error: `ADDRESS_INVALID`. */
export function parseListenAddress(text: string): { readonly host: string; readonly port: number } {
	const address = tryParseListenAddress(text);
	if (address !== undefined) return address;
	throw new DiscoError("ADDRESS_INVALID", `http: "${text}" is not a listen address; write PORT or HOST:PORT`);
}

/** Returns a signal by its name; undefined for an empty text, which turns it off. Error: `SIGNAL_UNKNOWN`. */
export function parseSignal(text: string, what: string): NodeJS.Signals | undefined {
	if (isNoSignal(text)) return undefined;
	const signal = tryParseSignal(text);
	if (signal !== undefined) return signal;
	throw new DiscoError("SIGNAL_UNKNOWN", `${what}: "${text}" is not a signal; write a name such as SIGHUP`);
}

/** Reads `MIN` or `MIN:MAX` of `-wait`; an empty text turns waiting off. Error: `WAIT_INVALID`. */
export function parseWait(text: string, what: string): WaitLayer {
	if (text.trim() === "") return { enabled: false };
	const range = tryParseWait(text);
	if (range === undefined) throw invalid(what, text, "write MIN or MIN:MAX, such as 5s:20s, where MAX is at least MIN");
	return { enabled: true, ...range };
}

/** Returns the wait of a layer; undefined if it is turned off. The default of MAX is 4 x MIN. */
export function waitConfig(layer: WaitLayer | undefined): WaitConfig | undefined {
	const minMs = layer?.minMs ?? 0;
	if (layer === undefined || layer.enabled === false || minMs <= 0) return undefined;
	const maxMs = layer.maxMs ?? 4 * minMs;
	if (maxMs < minMs) throw invalid("wait", `${minMs}ms:${maxMs}ms`, "max must be at least min");
	return { minMs, maxMs };
}

function invalid(what: string, text: string, wanted: string): DiscoError {
	return new DiscoError("WAIT_INVALID", `${what}: "${text}": ${wanted}`);
}
