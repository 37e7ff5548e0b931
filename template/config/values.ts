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
	throw new DiscoError("ADDRESS_INVALID", `http: "${text}" is not a listen address; expected PORT or HOST:PORT`);
}

/**
 * Returns the signal with this name, or undefined for an empty string, which disables the signal. Error:
 * `SIGNAL_UNKNOWN`.
 */
export function parseSignal(text: string, settingName: string): NodeJS.Signals | undefined {
	if (isNoSignal(text)) return undefined;
	const signal = tryParseSignal(text);
	if (signal !== undefined) return signal;
	throw new DiscoError("SIGNAL_UNKNOWN", `${settingName}: "${text}" is not a signal; use a name such as SIGHUP`);
}

/** Parses the `MIN` or `MIN:MAX` value of `-wait`; an empty string disables waiting. Error: `WAIT_INVALID`. */
export function parseWait(text: string, settingName: string): WaitLayer {
	if (text.trim() === "") return { enabled: false };
	const range = tryParseWait(text);
	if (range === undefined)
		throw invalid(settingName, text, "expected MIN or MIN:MAX, such as 5s:20s, where MAX is at least MIN");
	return { enabled: true, ...range };
}

/** Returns a layer's wait settings, or undefined if waiting is disabled. MAX defaults to four times MIN. */
export function resolveWaitConfig(layer: WaitLayer | undefined): WaitConfig | undefined {
	const minMs = layer?.minMs ?? 0;
	if (layer === undefined || layer.enabled === false || minMs <= 0) return undefined;
	const maxMs = layer.maxMs ?? 4 * minMs;
	if (maxMs < minMs) throw invalid("wait", `${minMs}ms:${maxMs}ms`, "max must be at least min");
	return { minMs, maxMs };
}

function invalid(settingName: string, text: string, reason: string): DiscoError {
	return new DiscoError("WAIT_INVALID", `${settingName}: "${text}": ${reason}`);
}
