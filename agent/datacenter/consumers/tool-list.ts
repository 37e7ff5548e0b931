import type { ReceivedAnnouncement, Tool } from "../../../lib/api/index.ts";
import type { Clock } from "../../../lib/env/index.ts";
import { clockDifference, shifted, short } from "./report.ts";

/** The limits of the time for which an announcement is valid. Tools up to 0.3.0 name none, and get the longest. */
const validMsMin = 1_000;
const validMsMax = 30_000;
/** A balancer or registrator that stops reporting is listed as silent for this long, unless another one replaces it. */
const silentKeptMs = 5 * 60_000;
/** A tool that reports for a shorter time is not missed, because it may have been started to run once. */
const runningMsMin = 5_000;
/** Maximum number of tools. Further ones are refused, unless another token has more than its share. */
const toolsMax = 64;

interface Entry {
	readonly tool: Tool;
	/** The accessor ID of its token, or empty. */
	readonly owner: string;
	/** Difference between this agent's clock and that of the tool. */
	readonly byMs: number;
	readonly role: "balancer" | "registrator" | undefined;
	readonly isSilent: boolean;
	/** Monotonic times of its first and last announcements, and of the end of the entry. */
	readonly firstMs: number;
	readonly lastMs: number;
	readonly untilMs: number;
}

/** The tools that have announced themselves at this agent. */
export class ToolList {
	readonly #clock: Clock;
	readonly #node: string;
	readonly #entries = new Map<string, Entry>();
	/** Changes when a tool appears, changes or disappears. */
	version = 0;

	constructor(clock: Clock, node: string) {
		this.#clock = clock;
		this.#node = node;
	}

	/** Stores the state of a tool. Returns false if there are too many tools. */
	announced(given: ReceivedAnnouncement, address: string, owner: string): boolean {
		const { Clock: clockMs, Changes: changes, ValidMs: validMs = validMsMax, ...announcement } = given;
		// A caller without a token cannot replace the entry of a tool that has one.
		const key = `${owner === ""}\n${announcement.Name}\n${announcement.Host}\n${announcement.ID}`;
		const known = this.#entries.get(key);
		// Programs on this machine have its clock.
		const isLocal = address === "::1" || address.startsWith("127.");
		const byMs = isLocal ? 0 : clockDifference(known?.byMs, clockMs, this.#clock.nowMs());
		const tool = {
			...announcement,
			Node: this.#node,
			Address: short(address),
			...(changes === undefined ? {} : { Changes: shifted(changes, byMs) }),
		};
		if (known === undefined && this.#entries.size >= toolsMax && !this.#makeRoom(owner)) return false;
		if (known === undefined || JSON.stringify(known.tool) !== JSON.stringify(tool)) this.version++;
		const nowMs = this.#clock.monotonicMs();
		const untilMs = nowMs + Math.min(Math.max(validMs, validMsMin), validMsMax);
		const times = { firstMs: known?.firstMs ?? nowMs, lastMs: nowMs, untilMs };
		this.#entries.set(key, { tool, owner, byMs, role: roleOf(tool), isSilent: false, ...times });
		return true;
	}

	/**
	 * Keeps a tool in the list without a new announcement. `stamp` is `ID-START`: its ID, and its start in Unix milliseconds.
	 * Returns false if the tool must announce itself again, because its entry has expired or has another owner.
	 */
	renew(stamp: string, owner: string): boolean {
		const nowMs = this.#clock.monotonicMs();
		const found = [...this.#entries].filter(
			([, entry]) => entry.owner === owner && `${entry.tool.ID}-${Date.parse(entry.tool.StartedAt)}` === stamp,
		);
		const [key, entry] = found[0] ?? [];
		if (key === undefined || entry === undefined || found.length > 1 || entry.isSilent || nowMs > entry.untilMs)
			return false;

		this.#entries.set(key, { ...entry, lastMs: nowMs, untilMs: nowMs + entry.untilMs - entry.lastMs });
		return true;
	}

	/** The monotonic time at which the first announcement expires. */
	get expiresAtMs(): number {
		return Math.min(...[...this.#entries.values()].map(({ untilMs }) => untilMs));
	}

	/** Returns the tools, after it has removed or marked those whose announcements have expired. */
	current(): readonly Tool[] {
		const nowMs = this.#clock.monotonicMs();
		for (const [key, entry] of this.#entries) {
			const { role, isSilent, firstMs, lastMs, untilMs } = entry;
			if (nowMs <= untilMs && !(isSilent && this.#isReplaced(entry))) continue;
			this.version++;
			const isMissed = role !== undefined && lastMs - firstMs >= runningMsMin && nowMs <= lastMs + silentKeptMs;
			if (isMissed && !this.#isReplaced(entry)) {
				const tool = silent(entry.tool, role);
				this.#entries.set(key, { ...entry, tool, isSilent: true, untilMs: lastMs + silentKeptMs });
			} else this.#entries.delete(key);
		}
		return [...this.#entries.values()].map(({ tool }) => tool);
	}

	/** A container that is created again may have another host name, so any later tool of the same kind counts. */
	#isReplaced({ role, owner, firstMs }: Entry): boolean {
		return [...this.#entries.values()].some(
			(other) => other.role === role && other.firstMs > firstMs && (other.owner !== "" || owner === ""),
		);
	}

	/** Removes a tool of the owner that has the most, if it then still has as many as this one, so that no token can keep the others out. */
	#makeRoom(owner: string): boolean {
		const keys = new Map<string, string[]>();
		for (const [key, entry] of this.#entries) keys.set(entry.owner, [...(keys.get(entry.owner) ?? []), key]);
		const [most = []] = [...keys.values()].sort((a, b) => b.length - a.length);
		return most.length > (keys.get(owner)?.length ?? 0) + 1 && this.#entries.delete(most.at(-1) ?? "");
	}
}

function roleOf({ Name, Routes }: Tool): Entry["role"] {
	if (Routes !== undefined) return "balancer";
	return Name === "disco-registrator" ? "registrator" : undefined;
}

/** Returns what is still known about a tool that has stopped reporting. */
function silent({ Name, ID, Host, Version, StartedAt, Node, Address }: Tool, role: NonNullable<Entry["role"]>): Tool {
	const text = `the ${role} has stopped reporting`;
	const advice = `start it again; its log says why it ended. If you have stopped it, this warning ends after ${silentKeptMs / 60_000} minutes`;
	const state = {
		Ready: false,
		Summary: text,
		Files: [],
		Problems: [{ Code: `${role}-silent`, Text: text, Advice: advice }],
	};
	return { Name, ID, Host, Version, StartedAt, Node, Address, ...state };
}
