import { DiscoError } from "../../lib/errors.ts";
import type { Command } from "../../lib/process/command.ts";
import type { ExecMode } from "./types.ts";

/** Matches `reload`, `reload.sh` and `force-reload`, but not `preload`. */
const reloadPattern = /(?<![a-z])reload(?![a-z])/i;

/**
 * Returns how to run the `-exec` command. If no mode is configured, it guesses from the command's words: a command that
 * mentions "reload" probably exits after reloading another program, and any other is a program to supervise. `mayGuess`
 * is false if other settings already imply a supervised program. Error: `CONFIG_VALUE_INVALID`.
 */
export function resolveExecMode(configured: string | undefined, command: Command, mayGuess: boolean): ExecMode {
	if (configured === "supervise" || configured === "command") return configured;
	if (configured !== undefined && configured !== "auto") {
		throw new DiscoError(
			"CONFIG_VALUE_INVALID",
			`exec.mode: invalid value "${configured}"; expected auto, supervise or command`,
		);
	}
	if (!mayGuess) return "supervise";

	const words = ("argv" in command ? command.argv : [command.text]).flatMap((text) => text.split(/[\s;&|()'"]+/));
	// Ignore `NAME=VALUE` words and the directories of paths, because they do not indicate what the command does.
	const names = words.filter((word) => !word.includes("=")).map((word) => word.slice(word.lastIndexOf("/") + 1));

	const reloadWords = names.filter((name) => reloadPattern.test(name));
	if (reloadWords.length === 0) return "supervise";
	// An option such as `--reload` is weaker evidence, because long-running servers have such options too.
	return reloadWords.every((name) => name.startsWith("-")) ? "reload-option" : "reload-word";
}
