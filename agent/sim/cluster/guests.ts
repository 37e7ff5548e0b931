import type { Clock } from "../../../lib/env/index.ts";
import type { Leadership, Endpoints as ServerEndpoints } from "../../endpoints/index.ts";
import type { CommandResult, StateQuota } from "../../fsm/index.ts";
import type { ReplicatedLog } from "../../raft/index.ts";
import { createServerEndpoints } from "../../runtime/server-endpoints.ts";
import type { AclSettings } from "../../security/authorization/acl/family.ts";
import type { StateStore } from "../../state/index.ts";
import type { AskedServer, AskedWorld, Endpoints } from "./clients.ts";
import type { World } from "./world.ts";

/** The components of a running server. They are recreated at every boot. */
export interface StartedServer {
	readonly server: AskedServer;
	readonly store: StateStore;
	readonly log: ReplicatedLog<CommandResult>;
	readonly leadership: Leadership;
	/** A clock whose timers run only while the server runs. */
	readonly clock: Clock;
}

/**
 * Additional clients that exercise another feature of the servers, together with the server setup that they need and a
 * final check.
 */
export interface Guest {
	/** The servers' ACL settings, if the workload needs access control. */
	readonly acl?: AclSettings;
	/** Creates the quota for a starting server, if the workload needs one. */
	readonly quota?: (parts: StartedServer) => StateQuota;
	/** Called when a server has started. */
	readonly started?: (parts: StartedServer & { readonly endpoints: ServerEndpoints }) => void;
	/** Runs in parallel with the other clients and the faults until `shouldStop` returns true. */
	readonly work?: (ends: () => boolean) => Promise<void>;
	/** Checks the servers after the last fault, once they have converged. */
	readonly judge?: () => Promise<void> | void;
}

/** Creates a workload for one run. */
export type MakeGuest<Asked extends AskedWorld = AskedWorld> = (world: Asked) => Guest;

/** Creates the endpoints of a simulated server, and notifies the workloads that the server has started. */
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
