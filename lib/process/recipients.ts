/**
 * Chooses which processes in a tree receive a signal. A server manages its own workers, so we must not signal those.
 * Most wrappers around a server, such as `flock` and `su`, can be recognized in `/proc`, because they have no handler
 * for the signal. Only wrappers that catch signals without reliably forwarding them must be recognized by name: shells,
 * package managers and runners.
 */
import { basename } from "node:path";
import { blocks, catches, ignores, type ProcessInfo, processFile } from "./process-table.ts";

type Tree = readonly ProcessInfo[];

const shellName = /^(?:a|ba|da|k|mk|z)?sh$/;
/** Programs that wait for their child after SIGINT, because they expect the terminal to signal it. */
const runnerName = /^(?:make|go|time)$/;
/** Programs that kill their child two seconds after they receive a termination signal. */
const impatientName = /^(?:su|runuser)$/;
const packageManagerName = /^(?:npm|npx|pnpm|yarn)(?:-cli)?(?:\.c?js)?$/;

function classifyProcess({ pid }: ProcessInfo): "shell" | "runner" | "package manager" | "program" {
	// npm replaces its arguments with a title such as "npm start".
	const words = processFile(pid, "cmdline").split(/[\0 ]/, 2);
	const [first = "", second = ""] = words.map((word) => basename(word));
	const name = first === "node" || first === "busybox" ? second : first;

	if (shellName.test(name)) return "shell";
	if (runnerName.test(name) || impatientName.test(name)) return "runner";
	return packageManagerName.test(name) ? "package manager" : "program";
}

export function isWrapper(member: ProcessInfo): boolean {
	return classifyProcess(member) !== "program";
}

/** Returns whether a wrapper must not receive a termination signal, because it would not let its program finish. */
export function isImpatient(member: ProcessInfo, tree: Tree): boolean {
	return impatientName.test(member.name) && childrenOf(member, tree).length > 0;
}

/**
 * Returns whether a wrapper can be suspended without its parent noticing. A parent such as `su` or `sudo` would suspend
 * itself too, and never resume.
 */
export function maySuspend(member: ProcessInfo, tree: Tree): boolean {
	const parent = tree.find(({ pid }) => pid === member.parent);
	return isWrapper(member) && (parent === undefined || (isWrapper(parent) && !impatientName.test(parent.name)));
}

/** Returns whether a shell script appears to have a `trap` for the signal. */
function hasTrap(shell: ProcessInfo, signal: NodeJS.Signals): boolean {
	// With a trap for EXIT, bash catches every fatal signal, and then dies from it.
	if (catches(shell, "SIGXCPU")) return false;

	// Shells always catch SIGINT. Scripts that trap it also trap SIGTERM.
	return catches(shell, signal) && (signal !== "SIGINT" || catches(shell, "SIGTERM"));
}

function childrenOf({ pid }: ProcessInfo, tree: Tree): Tree {
	return tree.filter(({ parent }) => parent === pid);
}

/** Returns whether the signal has no effect on the process at the moment. */
function isImmune(member: ProcessInfo, signal: NodeJS.Signals): boolean {
	return !catches(member, signal) && (blocks(member, signal) || ignores(member, signal));
}

/**
 * Returns the children of a program that has no handler for the signal. If it is a server in the middle of a reload,
 * its workers are excluded.
 */
function wrappedBy(member: ProcessInfo, tree: Tree, signal: NodeJS.Signals): Tree {
	const children = childrenOf(member, tree);
	return isImmune(member, signal) ? children.filter(({ name }) => name !== member.name) : children;
}

/** Returns the processes without a parent in the tree: the one that we started, orphans and daemons. */
export function findRoots(tree: Tree): Tree {
	const pids = new Set(tree.map(({ pid }) => pid));
	return tree.filter(({ parent }) => !pids.has(parent));
}

/**
 * Returns the processes that should receive a stop signal: the wrappers and the programs directly below them. A script
 * with a trap stops its own programs.
 */
export function stopRecipients(root: ProcessInfo, tree: Tree, signal: NodeJS.Signals): Tree {
	const kind = classifyProcess(root);
	if (kind === "shell" && hasTrap(root, signal)) return [root];

	if (kind === "program") {
		// If the signal kills a wrapper, its programs get the signal as orphans.
		const wrapped = isImmune(root, signal) ? wrappedBy(root, tree, signal) : [];
		return [root, ...wrapped.flatMap((child) => stopRecipients(child, tree, signal))];
	}

	// A package manager forwards the signal to its child, which is enough unless that is a shell.
	const children = childrenOf(root, tree).filter(
		(child) => kind !== "package manager" || classifyProcess(child) === "shell",
	);
	const below = children.flatMap((child) => stopRecipients(child, tree, signal));
	return isImpatient(root, tree) ? below : [root, ...below];
}

/**
 * Returns the programs that handle a reload signal. Excludes the wrappers and log filters around them, which the signal
 * would kill.
 */
export function reloadRecipients(child: ProcessInfo, tree: Tree, signal: NodeJS.Signals): Tree {
	const daemons = findRoots(tree).filter((root) => root !== child);

	function findPrograms(member: ProcessInfo): Tree {
		const kind = classifyProcess(member);
		if (handlesReload(member, signal)) return [member];

		const children = kind === "program" ? wrappedBy(member, tree, signal) : childrenOf(member, tree);
		const started = [...children, ...(member === child ? daemons : [])];
		const programs = started.flatMap(findPrograms);
		const handlers = programs.filter((program) => catches(program, signal));
		if (handlers.length > 0) return handlers;

		// A program may also wait for the signal without a handler.
		const mayHandle = kind === "program" || (kind === "shell" && catches(member, signal));
		return mayHandle || programs.length === 0 ? [member] : programs;
	}

	return findPrograms(child);
}

/**
 * Returns whether the process has a handler for the reload signal. A wrapper without one may still be about to start
 * its program.
 */
export function handlesReload(member: ProcessInfo, signal: NodeJS.Signals): boolean {
	const kind = classifyProcess(member);
	return kind === "shell" ? hasTrap(member, signal) : kind === "program" && catches(member, signal);
}
