import type { HaproxyBackendConfig } from "../config/index.ts";
import { assignServers, type Placement } from "./assignment.ts";
import type { Instance } from "./instances.ts";
import { freeSlotAddress, type Section, sectionText } from "./section.ts";
import type { RunningServer, Server } from "./server.ts";
import { parseServerOptions } from "./server-options.ts";

/**
 * The desired state of one backend: the instances of its service and the servers assigned to them. It is deterministic
 * and performs no I/O.
 *
 * A backend works in one of two modes. In `dynamic` mode, servers are added to and removed from the running HAProxy as
 * instances come and go. In `slots` mode, the configuration file declares a fixed number of servers (slots), and each
 * instance is assigned to a free one. The configured mode `auto` starts as `dynamic` and falls back to `slots` if
 * servers cannot be added.
 */
export interface Backend {
	/**
	 * Adopts the servers of the running HAProxy, or else those in its configuration file, so that no server changes when
	 * disco-template starts. `addsServers` is whether HAProxy can add servers; undefined if that is not known yet.
	 */
	adopt(running: readonly RunningServer[] | undefined, section: Section | undefined, addsServers?: boolean): void;
	/**
	 * Reserves the names of servers that we do not manage. These servers are never changed, and no instance is given
	 * their names. Returns whether this changed the backend.
	 */
	reserve(names: ReadonlySet<string>): boolean;
	/**
	 * Sets whether HAProxy can add servers, when this becomes known or changes. Returns whether this changed the backend.
	 */
	setAddsServers(addsServers: boolean): boolean;
	/** Records that servers cannot be added to this backend, and why. Returns whether this changed the backend. */
	disableAdding(reason: string): boolean;
	/** Sets the instances of the service. */
	update(instances: readonly Instance[]): void;
	/** Returns the desired servers; undefined until the service's instances are known. */
	servers(): readonly Server[] | undefined;
	/** Returns the server lines for the configuration file; undefined until the service's instances are known. */
	text(): string | undefined;
	status(): BackendState;
}

export interface BackendState {
	readonly mode: "dynamic" | "slots";
	/** Why the backend uses slots although its configured mode is `auto`. */
	readonly reason: string | undefined;
	/** Number of slots; 0 if the mode is `dynamic`. */
	readonly slots: number;
	/** Number of instances for which no server was available. */
	readonly unplaced: number;
	/** Whether servers can be added while HAProxy is running. */
	readonly mayAdd: boolean;
}

/**
 * Creates a backend. `writesServerLines` means that disco-template writes the backend's server lines in HAProxy's
 * configuration file, and can therefore create slots.
 */
export function createBackend(config: HaproxyBackendConfig, writesServerLines: boolean): Backend {
	// A placement is a named server or slot, together with the key of the instance that is assigned to it, if any.
	let placements: readonly Placement[] = [];
	let instances: readonly Instance[] | undefined;
	let unplaced: readonly Instance[] = [];
	let mode: "dynamic" | "slots" = writesServerLines && config.mode !== "slots" ? "dynamic" : "slots";
	let reason: string | undefined = writesServerLines ? undefined : "its server lines are not written by disco-template";
	let slots = mode === "slots" && writesServerLines ? config.slots : 0;

	let haproxyAddsServers: boolean | undefined;
	// This is set if the server options cannot be sent to a running HAProxy, in which case `add server` cannot be used.
	const { notOnSocket } = parseServerOptions(config.serverLine);
	let isAddingDisabled = notOnSocket !== undefined;
	let reserved: ReadonlySet<string> = new Set();

	const mayAdd = () => config.mode !== "slots" && !isAddingDisabled && haproxyAddsServers !== false;

	function switchToSlots(newReason: string | undefined): void {
		mode = "slots";
		reason = newReason;
		placements = placements.map((placement) => ({ ...placement, slot: true }));
		if (writesServerLines) slots = Math.max(slots, config.slots, placements.length);
	}

	if (isAddingDisabled && config.mode === "auto" && writesServerLines) {
		switchToSlots(`server_line cannot be sent to a running HAProxy: ${notOnSocket}`);
	}

	function addMissingSlots(): void {
		const names = new Set([...reserved, ...placements.map(({ name }) => name)]);
		let count = placements.filter(({ slot }) => slot).length;
		const added: Placement[] = [];

		for (let number = 1; count < slots; number++) {
			const name = `${config.name}${number}`;
			if (names.has(name)) continue;
			added.push({ name, slot: true, ...freeSlotAddress });
			count++;
		}

		placements = [...placements, ...added];
	}

	/** Assigns the instances to servers, and adds slots if there are too few. */
	function reassign(): void {
		addMissingSlots();
		if (instances === undefined) return;

		({ placements, unplaced } = assignServers(placements, instances, mode === "dynamic" || mayAdd(), reserved));
		if (unplaced.length === 0 || !writesServerLines) return;

		// At least double the number of slots, because each increase requires a reload of HAProxy.
		slots = Math.max(slots * 2, slots + unplaced.length);
		addMissingSlots();
		({ placements, unplaced } = assignServers(placements, instances, /* canAdd */ false, reserved));
	}

	return {
		reserve(names) {
			reserved = names;
			const remaining = placements.filter(({ name }) => !names.has(name));
			if (remaining.length === placements.length) return false;
			placements = remaining;
			reassign();
			return true;
		},

		adopt(allRunning, section, addsServers) {
			const running = allRunning?.filter(({ name }) => !reserved.has(name));
			haproxyAddsServers = addsServers;

			// Choose the mode, and keep the slots that the file already has, because changing their number would require a
			// reload.
			const isAuto = config.mode === "auto";
			const slotsInFile = section?.slots ?? 0;
			if (isAuto && slotsInFile > 0) {
				slots = slotsInFile;
				switchToSlots("the configuration file already uses slots");
			} else if (isAuto && writesServerLines && addsServers === false) {
				switchToSlots(tooOldReason);
			}
			if (mode === "slots" && slotsInFile > slots) slots = slotsInFile;

			// A server in maintenance is a free slot in `slots` mode. In `dynamic` mode it is about to be removed, so it is
			// not adopted.
			const existingServers = running ?? section?.servers ?? [];
			const slot = mode === "slots";
			const keys = new Map(placements.map(({ name, key }) => [name, key]));
			placements = existingServers
				.filter(({ state }) => slot || state !== "maint")
				.map(({ name, address, port }) => ({ name, slot, key: keys.get(name), address, port }));

			// The file may have slots that HAProxy has not loaded yet.
			if (slot && running !== undefined && section !== undefined) {
				const names = new Set(placements.map(({ name }) => name));
				const onlyInFile = section.servers.filter(({ name }) => !names.has(name));
				placements = [...placements, ...onlyInFile.map(({ name, address, port }) => ({ name, slot, address, port }))];
			}

			reassign();
		},

		setAddsServers(addsServers) {
			if (haproxyAddsServers === addsServers) return false;
			haproxyAddsServers = addsServers;

			const mustSwitchToSlots = !addsServers && mode !== "slots" && config.mode !== "dynamic";
			if (!mustSwitchToSlots) return false;

			switchToSlots(tooOldReason);
			reassign();
			return true;
		},

		disableAdding(newReason) {
			if (isAddingDisabled || config.mode === "dynamic") return false;
			isAddingDisabled = true;
			switchToSlots(newReason);
			reassign();
			return true;
		},

		update(updated) {
			instances = updated;
			reassign();
		},

		servers: () => (instances === undefined ? undefined : buildServers(placements, instances)),

		text() {
			if (instances === undefined) return undefined;
			const servers = buildServers(placements, instances);
			return sectionText({ backend: config.name, slots, options: config.serverLine, servers });
		},

		status: () => ({ mode, reason, slots, unplaced: unplaced.length, mayAdd: mayAdd() }),
	};
}

const tooOldReason = "this version of HAProxy cannot add servers at run time";

/**
 * Returns the server for each placement, sorted by name. A placement without an instance becomes a server in
 * maintenance.
 */
function buildServers(placements: readonly Placement[], instances: readonly Instance[]): readonly Server[] {
	const byKey = new Map(instances.map((instance) => [instance.key, instance]));
	const inOrder = [...placements].sort((a, b) => compareNames(a.name, b.name) || (a.name < b.name ? -1 : 1));
	return inOrder.map(({ name, key, address, port }) => {
		const instance = key === undefined ? undefined : byKey.get(key);
		if (instance === undefined) return { name, address, port, weight: 1, state: "maint" };
		return { name, address, port, weight: instance.weight, state: instance.draining ? "drain" : "ready" };
	});
}

let collator: Intl.Collator | undefined;

/**
 * Compares names so that `api2` sorts before `api10`. The collator is created on first use, because creating it would
 * account for a sixth of the program's startup time.
 */
function compareNames(one: string, other: string): number {
	collator ??= new Intl.Collator("en", { numeric: true });
	return collator.compare(one, other);
}
