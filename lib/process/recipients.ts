/**
 * Chooses the processes of a tree that get a signal. A server manages its own workers, so these must not get it from us. Shells and package
 * managers are only wrappers around the server, and do not pass signals on reliably.
 */
import { basename } from "node:path";
import { catches, type ProcessInfo, processFile } from "./process-table.ts";

type Tree = readonly ProcessInfo[];

const shellName = /^(?:a|ba|da|k|mk|z)?sh$/;
/** Programs that wait for their child after SIGINT, because they expect the terminal to signal it. */
const runnerName = /^(?:make|go|time)$/;
const packageManagerName = /^(?:npm|npx|pnpm|yarn)(?:-cli)?(?:\.c?js)?$/;

function kindOf({ pid }: ProcessInfo): "shell" | "runner" | "package manager" | "program" {
	// npm replaces its arguments with a title such as "npm start".
	const words = processFile(pid, "cmdline").split(/[\0 ]/, 2);
	const [first = "", second = ""] = words.map((word) => basename(word));
	const name = first === "node" || first === "busybox" ? second : first;

	if (shellName.test(name)) return "shell";
	if (runnerName.test(name)) return "runner";
	return packageManagerName.test(name) ? "package manager" : "program";
}

export function isWrapper(member: ProcessInfo): boolean {
	return kindOf(member) !== "program";
}

/** Returns whether a script evidently has a `trap` for the signal. */
function hasTrap(shell: ProcessInfo, signal: NodeJS.Signals): boolean {
	// With a trap for EXIT, bash catches every fatal signal, and then dies from it.
	if (catches(shell, "SIGXCPU")) return false;

	// Shells always catch SIGINT. Scripts that trap it also trap SIGTERM.
	return catches(shell, signal) && (signal !== "SIGINT" || catches(shell, "SIGTERM"));
}

function childrenOf({ pid }: ProcessInfo, tree: Tree): Tree {
	return tree.filter(({ parent }) => parent === pid);
}

/** Returns the processes without a parent in the tree: the one that we started, orphans and daemons. */
export function rootsOf(tree: Tree): Tree {
	const pids = new Set(tree.map(({ pid }) => pid));
	return tree.filter(({ parent }) => !pids.has(parent));
}

/** Returns the wrappers and the programs directly below them. A script with a trap stops its programs itself. */
export function stopRecipients(root: ProcessInfo, tree: Tree, signal: NodeJS.Signals): Tree {
	const kind = kindOf(root);
	if (kind === "program" || (kind === "shell" && hasTrap(root, signal))) return [root];

	// A package manager forwards the signal to its child, which is enough unless that is a shell.
	const children = childrenOf(root, tree).filter((child) => kind !== "package manager" || kindOf(child) === "shell");
	return [root, ...children.flatMap((child) => stopRecipients(child, tree, signal))];
}

/** Returns the programs that handle the signal, without the wrappers and log filters around them, which it would kill. */
export function reloadRecipients(child: ProcessInfo, tree: Tree, signal: NodeJS.Signals): Tree {
	const daemons = rootsOf(tree).filter((root) => root !== child);

	function programsOf(member: ProcessInfo): Tree {
		const kind = kindOf(member);
		if (kind === "program" || (kind === "shell" && hasTrap(member, signal))) return [member];

		const started = [...childrenOf(member, tree), ...(member === child ? daemons : [])];
		const programs = started.flatMap(programsOf);
		const handlers = programs.filter((program) => catches(program, signal));
		if (handlers.length > 0) return handlers;

		const mayHaveTrap = kind === "shell" && catches(member, signal);
		return mayHaveTrap || programs.length === 0 ? [member] : programs;
	}

	return programsOf(child);
}

/** Returns whether the process has a handler that the signal is meant for. A wrapper without one may still start its program. */
export function handlesReload(member: ProcessInfo, signal: NodeJS.Signals): boolean {
	const kind = kindOf(member);
	return kind === "shell" ? hasTrap(member, signal) : kind === "program" && catches(member, signal);
}
