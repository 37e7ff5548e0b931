import { isGroupRunning, signalGroup, signalProcess } from "./group.ts";
import {
	catchesSignal,
	ignoresSignal,
	listProcesses,
	type ProcessInfo,
	readProcess,
	readProcLink,
} from "./process-table.ts";
import {
	findRoots,
	handlesReload,
	isWrapper,
	killsChildEarly,
	maySuspend,
	reloadRecipients,
	stopRecipients,
} from "./recipients.ts";

/**
 * A harmless file that we pass to the child as an open descriptor with this number, so that all of its descendants
 * inherit it. It identifies daemons, which cannot be traced back to us through their parent or process group. An
 * environment variable would not work: it would change the program's environment, and nginx overwrites the copy of its
 * environment that `/proc` shows.
 */
export const treeMarker = { descriptor: 87, path: `/proc/${process.pid}/comm` } as const;

/** The process that we have started. */
export interface DirectChild {
	readonly pid: number;
	readonly leadsGroup: boolean;
	readonly hasExited: () => boolean;
}

/** The processes that belong to a supervised program. */
export interface ProcessSet {
	isRunning(): boolean;
	/** Returns true if the program has a handler for the signal, or if that cannot be determined. */
	handles(signal: NodeJS.Signals): boolean;
	/** Sends a signal that is not meant to stop the program. */
	notify(signal: NodeJS.Signals): void;
	/**
	 * Sends a signal that asks the program to exit. If `isFromTerminal` is set, our own process group has already
	 * received it.
	 */
	terminate(signal: NodeJS.Signals, isFromTerminal: boolean): void;
	/**
	 * Follows up on `terminate` by signalling processes whose parent has exited. If `isOverdue` is set, it also stops
	 * relying on live parents to forward the signal.
	 */
	terminateRest(signal: NodeJS.Signals, isOverdue: boolean): void;
	kill(): void;
}

/**
 * Tracks and signals a child process and all its descendants, which are found in `/proc` and called its "members". Some
 * members need special treatment:
 *
 * - A wrapper, such as a shell, `su` or `npm`, only starts the real program, and may not forward signals to it.
 * - A worker runs the same executable as its parent, as nginx's workers do. Its parent is expected to stop it.
 * - A daemon has detached from its parent, so it is recognized by `treeMarker`.
 */
export class ProcessTree implements ProcessSet {
	readonly #child: DirectChild;
	readonly #startTicks: number;
	/** The members found by the last scan. They remain members even after their parent exits. */
	#knownIds: ReadonlySet<string>;
	/** Members that have already been asked to exit. Many programs treat a second signal as "quit immediately". */
	readonly #signalled = new Set<string>();

	constructor(child: DirectChild, info: ProcessInfo) {
		this.#child = child;
		this.#startTicks = info.startTicks;
		this.#knownIds = new Set([info.id]);
	}

	/** Scans `/proc` for the current members, and remembers them for the next scan. */
	#scanMembers(): readonly ProcessInfo[] {
		const candidates = listProcesses().filter(({ startTicks }) => startTicks >= this.#startTicks);
		const members = new Set(candidates.filter((candidate) => this.#isMember(candidate)));

		// Add all descendants. A loop over a set also visits the entries that are added during the loop.
		for (const { pid } of members) {
			for (const candidate of candidates) if (candidate.parent === pid) members.add(candidate);
		}

		this.#knownIds = new Set([...members].map(({ id }) => id));
		return [...members];
	}

	#isMember({ id, pid, group }: ProcessInfo): boolean {
		if (this.#knownIds.has(id) || (this.#child.leadsGroup && group === this.#child.pid)) return true;
		return readProcLink(pid, `fd/${treeMarker.descriptor}`) === treeMarker.path;
	}

	/** Returns the members that should receive a reload signal, or an empty list if the child has exited. */
	#findReloadTargets(signal: NodeJS.Signals): readonly ProcessInfo[] {
		const members = this.#scanMembers();
		const child = members.find(({ pid }) => pid === this.#child.pid);
		return child === undefined ? [] : reloadRecipients(child, members, signal);
	}

	isRunning(): boolean {
		return !this.#child.hasExited() || this.#scanMembers().length > 0;
	}

	handles(signal: NodeJS.Signals): boolean {
		return this.#findReloadTargets(signal).some((member) => handlesReload(member, signal));
	}

	notify(signal: NodeJS.Signals): void {
		// SIGCONT goes to every process, because any of them may have been suspended.
		const recipients = signal === "SIGCONT" ? this.#scanMembers() : this.#findReloadTargets(signal);
		for (const { pid } of recipients) signalProcess(pid, signal);
	}

	terminate(signal: NodeJS.Signals, isFromTerminal: boolean): void {
		const members = this.#scanMembers();
		this.#signalled.clear();

		// The terminal has already signalled the members in our process group.
		if (isFromTerminal) {
			const ownGroup = readProcess(process.pid)?.group;
			const signalledByTerminal = members.filter(
				(member) => member.group === ownGroup && !ignoresSignal(member, signal),
			);
			for (const { id } of signalledByTerminal) this.#signalled.add(id);
		}

		// Suspend the wrappers, and scan again before we signal. Otherwise a wrapper could start its program after our
		// scan. That program would never receive the signal, and the wrapper would wait for it forever.
		const wrappers = this.#findStopTargets(members, signal).filter((member) => maySuspend(member, members));
		for (const { pid } of wrappers) signalProcess(pid, "SIGSTOP");

		try {
			const currentMembers = wrappers.length === 0 ? members : this.#scanMembers();
			for (const member of this.#findStopTargets(currentMembers, signal)) this.#signalOnce(member, signal);
			if (this.#child.leadsGroup) this.#signalGroupMembers(currentMembers, signal);
		} finally {
			for (const { pid } of wrappers) signalProcess(pid, "SIGCONT");
		}
	}

	/**
	 * Returns the members that should receive a stop signal first. Excludes daemons, because the child may need them
	 * during its shutdown.
	 */
	#findStopTargets(members: readonly ProcessInfo[], signal: NodeJS.Signals): readonly ProcessInfo[] {
		const child = members.find(({ pid }) => pid === this.#child.pid);
		return child === undefined ? [] : stopRecipients(child, members, signal);
	}

	/**
	 * Signals the members of the child's process group, except for workers and for wrappers that would kill their child
	 * early.
	 *
	 * consul-template sends its stop signal to the whole group, so shell command lines that were written for it expect
	 * every program in them to receive the signal. Signalling the group also interrupts a shell's foreground command. A
	 * shell runs its trap only after that command has exited, so it would otherwise keep waiting.
	 */
	#signalGroupMembers(members: readonly ProcessInfo[], signal: NodeJS.Signals): void {
		const inGroup = members.filter(({ group }) => group === this.#child.pid);
		const eligible = inGroup.filter((member) => !killsChildEarly(member, members));
		for (const member of eligible) {
			// A subshell runs the same executable as its parent too, but it is a wrapper and has to be signalled.
			if (isWrapper(member) || !isWorker(member)) this.#signalOnce(member, signal);
		}
	}

	terminateRest(signal: NodeJS.Signals, isOverdue: boolean): void {
		if (!isOverdue && !this.#child.hasExited()) return;
		const members = this.#scanMembers();

		for (const orphan of findRoots(members)) {
			if (orphan.pid === this.#child.pid || this.#signalled.has(orphan.id)) continue;
			// A shell starts background jobs with SIGINT and SIGQUIT ignored, so send SIGTERM to an orphan that ignores the
			// signal.
			const effectiveSignal = ignoresSignal(orphan, signal) ? "SIGTERM" : signal;
			for (const member of stopRecipients(orphan, members, effectiveSignal)) this.#signalOnce(member, effectiveSignal);
		}

		// If the program is taking too long to exit, stop relying on parents to forward the signal.
		if (!isOverdue) return;
		for (const member of members)
			if (!isWorker(member) && !killsChildEarly(member, members)) this.#signalOnce(member, signal);
	}

	#signalOnce(member: ProcessInfo, signal: NodeJS.Signals): void {
		if (this.#signalled.has(member.id)) return;
		// An ignored signal does not count, so that the process can still be signalled later.
		if (!ignoresSignal(member, signal)) this.#signalled.add(member.id);
		signalProcess(member.pid, signal);
	}

	kill(): void {
		for (const { pid } of this.#scanMembers()) signalProcess(pid, "SIGKILL");
	}
}

/**
 * Returns true if a process is a worker, meaning that it runs the same executable as its parent, or if that cannot be
 * determined.
 */
function isWorker({ pid, parent }: ProcessInfo): boolean {
	const program = readProcLink(pid, "exe");
	return program === undefined || program === readProcLink(parent, "exe");
}

/**
 * Returns a process set that contains only the child, or the process group that it leads. With `outlivesChild`, the
 * group is still tracked after the child has exited.
 */
export function childOrGroup({ pid, leadsGroup, hasExited }: DirectChild, outlivesChild: boolean): ProcessSet {
	const isRunning = () => !hasExited() || (leadsGroup && outlivesChild && isGroupRunning(pid));

	function send(signal: NodeJS.Signals): void {
		if (!isRunning()) return;
		if (leadsGroup) signalGroup(pid, signal);
		else signalProcess(pid, signal);
	}

	return {
		isRunning,
		handles(signal) {
			const child = readProcess(pid);
			return child === undefined || catchesSignal(child, signal);
		},
		notify: send,
		terminate(signal, isFromTerminal) {
			if (!isFromTerminal) send(signal);
		},
		terminateRest() {
			// There is nothing to do, because the first signal has already reached every member.
		},
		kill: () => send("SIGKILL"),
	};
}
