import { DiscoError } from "../../lib/errors.ts";
import { parseSignal } from "./signal-name.ts";

/** What to do with a running command when its variables change. */
export type OnChange =
	/** Stops the command and starts it again with the new variables. */
	| { readonly kind: "restart" }
	/** Sends a signal so that the command can reread the file. Its environment stays the same. */
	| { readonly kind: "signal"; readonly signal: NodeJS.Signals }
	/** Runs another command with the new variables. */
	| { readonly kind: "exec"; readonly command: string }
	/** Only updates the file, if there is one. */
	| { readonly kind: "none" };

/** Parses `restart`, `signal=HUP`, `exec=COMMAND` or `none`. Errors: `CONFIG_ON_CHANGE_INVALID`, `SIGNAL_UNKNOWN`. */
export function parseOnChange(text: string): OnChange {
	const equalsIndex = text.indexOf("=");
	const [kind, value] = equalsIndex < 0 ? [text, ""] : [text.slice(0, equalsIndex), text.slice(equalsIndex + 1)];

	if (equalsIndex < 0 && (kind === "restart" || kind === "none")) return { kind };
	if (kind === "signal" && value !== "") return { kind, signal: parseSignal(value, "on-change") };
	if (kind === "exec" && value.trim() !== "") return { kind, command: value };

	throw new DiscoError(
		"CONFIG_ON_CHANGE_INVALID",
		`invalid on-change action "${text}"; expected restart, signal=NAME, exec=COMMAND or none`,
	);
}
