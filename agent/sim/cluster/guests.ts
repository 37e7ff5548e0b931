import type { Clock } from "../../../lib/env/index.ts";
import type { Leadership, Endpoints as ServerEndpoints } from "../../endpoints/index.ts";
import type { CommandResult, StateQuota } from "../../fsm/index.ts";
import type { ReplicatedLog } from "../../raft/index.ts";
import { createServerEndpoints } from "../../runtime/server-endpoints.ts";
import type { AclSettings } from "../../security/authorization/acl/family.ts";
import type { StateStore } from "../../state/index.ts";
import type { AskedServer, AskedWorld, Endpoints } from "./clients.ts";
import type { World } from "./world.ts";

/** The parts of a server between two boots. */
export interface StartedServer {
	readonly server: AskedServer;
	readonly store: StateStore;
	readonly log: ReplicatedLog<CommandResult>;
	readonly leadership: Leadership;
	/** A clock whose timers run only while the server runs. */
	readonly clock: Clock;
}

/** Clients that use a further part of the servers, with what they need at the servers and a check at the end. */
export interface Guest {
	/** The servers' settings of access control, if the guest needs it. */
	readonly acl?: AclSettings;
	/** Returns the quota of a server that starts, if the guest needs one. */
	readonly quota?: (parts: StartedServer) => StateQuota;
	/** Called when a server has started. */
	readonly started?: (parts: StartedServer & { readonly endpoints: ServerEndpoints }) => void;
	/** Runs in parallel with the other clients and the faults until `ends` returns true. */
	readonly work?: (ends: () => boolean) => Promise<void>;
	/** Checks the servers after the last fault, when all of them agree. */
	readonly judge?: () => Promise<void> | void;
}

/** Creates the guest of one run. */
export type MakeGuest<Asked extends AskedWorld = AskedWorld> = (world: Asked) => Guest;

/** Opens the endpoints of a simulated server, and shows the server to the guests. */
export function openEndpoints(
	world: World,
	{ leaderAddress, ...parts }: StartedServer & { readonly leaderAddress: () => string },
): Endpoints {
	const acl = world.guests.find((guest) => guest.acl !== undefined)?.acl;
	const endpoints = createServerEndpoints({
		...parts,
		random: world.random,
		datacenter: "dc1",
		quota: world.guests.find((guest) => guest.quota !== undefined)?.quota?.(parts),
		leaderAddress,
		peerAddresses: () => [],
		...(acl === undefined ? {} : { acl }),
	});
	for (const { started } of world.guests) started?.({ ...parts, endpoints });
	return endpoints as Endpoints;
}
