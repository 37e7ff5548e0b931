/**
 * Chooses which processes in a tree receive a signal. The program that must get the signal often runs below wrappers,
 * which are processes that only start it and wait for it. Below the program, there may be workers. A server manages its
 * workers itself, so we must not signal those.
 *
 * Most wrappers, such as `flock`, can be recognized in `/proc`, because they have no handler for the signal. Only
 * wrappers that catch signals without reliably forwarding them must be recognized by name: shells, package managers and
 * runners such as `make`.
 */
import { basename } from "node:path";
import { blocksSignal, catchesSignal, ignoresSignal, type ProcessInfo, readProcFile } from "./process-table.ts";

type Tree = readonly ProcessInfo[];

const shellPattern = /^(?:a|ba|da|k|mk|z)?sh$/;
/** Programs that wait for their child after SIGINT, because they expect the terminal to signal it. */
const runnerPattern = /^(?:make|go|time)$/;
/** Programs that kill their child two seconds after they receive a termination signal. */
const killsChildPattern = /^(?:su|runuser)$/;
const packageManagerPattern = /^(?:npm|npx|pnpm|yarn)(?:-cli)?(?:\.c?js)?$/;

/** Classifies a process by its name. `program` is any process that is not one of the known kinds of wrappers. */
function classifyProcess({ pid }: ProcessInfo): "shell" | "runner" | "package manager" | "program" {
	// Split at spaces as well as at NULs, because npm replaces its arguments with a title such as "npm start".
	const words = readProcFile(pid, "cmdline").split(/[\0 ]/, 2);
	const [first = "", second = ""] = words.map((word) => basename(word));
	const name = first === "node" || first === "busybox" ? second : first;

	if (shellPattern.test(name)) return "shell";
	if (runnerPattern.test(name) || killsChildPattern.test(name)) return "runner";
	return packageManagerPattern.test(name) ? "package manager" : "program";
}

/** Returns whether the process is one of the wrappers that we recognize by name. */
export function isWrapper(member: ProcessInfo): boolean {
	return classifyProcess(member) !== "program";
}

/**
 * Returns whether the process is a wrapper that would kill its child soon after a termination signal. It must not
 * receive such a signal, because its child could not finish shutting down.
 */
export function killsChildEarly(member: ProcessInfo, tree: Tree): boolean {
	return killsChildPattern.test(member.name) && childrenOf(member, tree).length > 0;
}

/**
 * Returns whether a wrapper can be suspended without its parent noticing. A parent such as `su` or `sudo` would suspend
 * itself too, and never resume.
 */
export function maySuspend(member: ProcessInfo, tree: Tree): boolean {
	const parent = tree.find(({ pid }) => pid === member.parent);
	return isWrapper(member) && (parent === undefined || (isWrapper(parent) && !killsChildPattern.test(parent.name)));
}

/** Returns whether a shell script appears to have a `trap` for the signal. */
function hasTrap(shell: ProcessInfo, signal: NodeJS.Signals): boolean {
	// If a script has a trap for EXIT, bash catches every fatal signal, runs that trap, and then dies. A handler for a
	// signal as unusual as SIGXCPU reveals this case, in which the handlers say nothing about the script's other traps.
	if (catchesSignal(shell, "SIGXCPU")) return false;

	// Shells always catch SIGINT, so that handler does not prove a trap. Scripts that trap SIGINT also trap SIGTERM, so
	// check that handler too.
	return catchesSignal(shell, signal) && (signal !== "SIGINT" || catchesSignal(shell, "SIGTERM"));
}

function childrenOf({ pid }: ProcessInfo, tree: Tree): Tree {
	return tree.filter(({ parent }) => parent === pid);
}

/** Returns whether the signal has no effect on the process at the moment. */
function isImmune(member: ProcessInfo, signal: NodeJS.Signals): boolean {
	return !catchesSignal(member, signal) && (blocksSignal(member, signal) || ignoresSignal(member, signal));
}

/**
 * Returns the programs that a process without a handler for the signal may be wrapping: its children. A process that
 * blocks or ignores the signal may instead be a server in the middle of a reload, so its workers, which have the same
 * name, are excluded.
 */
function findWrappedPrograms(member: ProcessInfo, tree: Tree, signal: NodeJS.Signals): Tree {
	const children = childrenOf(member, tree);
	return isImmune(member, signal) ? children.filter(({ name }) => name !== member.name) : children;
}

/** Returns the processes without a parent in the tree: the one that we started, orphans and daemons. */
export function findRoots(tree: Tree): Tree {
	const pids = new Set(tree.map(({ pid }) => pid));
	return tree.filter(({ parent }) => !pids.has(parent));
}

/**
 * Returns the processes that should receive a stop signal: the wrappers and the programs directly below them. If a
 * shell script has a trap for the signal, only the shell is signalled, because the script stops its programs itself.
 */
export function stopRecipients(root: ProcessInfo, tree: Tree, signal: NodeJS.Signals): Tree {
	const kind = classifyProcess(root);
	if (kind === "shell" && hasTrap(root, signal)) return [root];

	if (kind === "program") {
		// A process that is immune to the signal may be a wrapper, so signal its children too. If the signal kills a
		// wrapper instead, its children become orphans, and are signalled later.
		const wrapped = isImmune(root, signal) ? findWrappedPrograms(root, tree, signal) : [];
		return [root, ...wrapped.flatMap((child) => stopRecipients(child, tree, signal))];
	}

	// A package manager forwards the signal to its child, which is enough unless that is a shell.
	const children = childrenOf(root, tree).filter(
		(child) => kind !== "package manager" || classifyProcess(child) === "shell",
	);
	const below = children.flatMap((child) => stopRecipients(child, tree, signal));
	return killsChildEarly(root, tree) ? below : [root, ...below];
}

/**
 * Returns the programs that should receive a reload signal. `child` is the process that we started. Excludes the
 * wrappers and log filters around the programs, which the signal would kill.
 */
export function reloadRecipients(child: ProcessInfo, tree: Tree, signal: NodeJS.Signals): Tree {
	const daemons = findRoots(tree).filter((root) => root !== child);

	function findPrograms(member: ProcessInfo): Tree {
		const kind = classifyProcess(member);
		if (handlesReload(member, signal)) return [member];

		// Search below this process. Daemons have no parent in the tree, so they count as started by `child`.
		const children = kind === "program" ? findWrappedPrograms(member, tree, signal) : childrenOf(member, tree);
		const started = [...children, ...(member === child ? daemons : [])];
		const programs = started.flatMap(findPrograms);
		const handlers = programs.filter((program) => catchesSignal(program, signal));
		if (handlers.length > 0) return handlers;

		// No process below has a handler. A program may also wait for the signal without a handler, so signal this process
		// if it could be such a program, or if there is no other candidate.
		const mayHandle = kind === "program" || (kind === "shell" && catchesSignal(member, signal));
		return mayHandle || programs.length === 0 ? [member] : programs;
	}

	return findPrograms(child);
}

/**
 * Returns whether the process is a program with a handler for the reload signal, or a shell script with a trap for it.
 * Other wrappers do not count, because they may not have started their program yet.
 */
export function handlesReload(member: ProcessInfo, signal: NodeJS.Signals): boolean {
	const kind = classifyProcess(member);
	return kind === "shell" ? hasTrap(member, signal) : kind === "program" && catchesSignal(member, signal);
}
