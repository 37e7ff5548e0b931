import type { Clock } from "../../../lib/env/index.ts";
import type { Leadership, Endpoints as ServerEndpoints } from "../../endpoints/index.ts";
import type { EnrollmentSettings } from "../../enrollment/server/index.ts";
import type { CommandResult, StateQuota } from "../../fsm/index.ts";
import type { ReplicatedLog } from "../../raft/index.ts";
import { createServerEndpoints } from "../../runtime/server-endpoints.ts";
import type { AclSettings } from "../../security/authorization/acl/context.ts";
import type { StateStore } from "../../state/index.ts";
import type { ClientWorld, Endpoints, TargetServer } from "./clients.ts";
import type { World } from "./world.ts";

/** The components of a running server. They are recreated at every boot. */
export interface StartedServer {
	readonly server: TargetServer;
	readonly store: StateStore;
	readonly log: ReplicatedLog<CommandResult>;
	readonly leadership: Leadership;
	/** A clock whose timers are held back while the server is paused, and dropped when it crashes. */
	readonly clock: Clock;
}

/**
 * A group of additional clients that exercise one feature of the servers during a simulation, together with the server
 * setup that they need and a final check.
 */
export interface Workload {
	/** The servers' ACL settings, if the workload needs access control. */
	readonly acl?: AclSettings;
	/** Creates the quota for a starting server, if the workload needs one. */
	readonly quota?: (startedServer: StartedServer) => StateQuota;
	/** Returns what a starting server has from its identity file, if the workload needs a secure cluster. */
	readonly enrollment?: (startedServer: StartedServer) => EnrollmentSettings;
	/** Replaces the leadership that a starting server's endpoints see, in order to plant a bug. */
	readonly leadership?: (startedServer: StartedServer) => Leadership;
	/** Called when a server has started. */
	readonly onServerStarted?: (startedServer: StartedServer & { readonly endpoints: ServerEndpoints }) => void;
	/** Runs in parallel with the other clients and the faults until `shouldStop` returns true. */
	readonly work?: (shouldStop: () => boolean) => Promise<void>;
	/** Checks the servers after the last fault, once they have converged. */
	readonly verify?: () => Promise<void> | void;
}

/** Creates a workload for one run. */
export type WorkloadFactory<TargetWorld extends ClientWorld = ClientWorld> = (world: TargetWorld) => Workload;

/** Creates the endpoints of a simulated server, and notifies the workloads that the server has started. */
export function openEndpoints(
	world: World,
	{ leaderAddress, ...startedServer }: StartedServer & { readonly leaderAddress: () => string },
): Endpoints {
	const acl = world.workloads.find((workload) => workload.acl !== undefined)?.acl;
	const enrollment = world.workloads.find((workload) => workload.enrollment !== undefined)?.enrollment?.(startedServer);
	const endpoints = createServerEndpoints({
		...startedServer,
		random: world.random,
		datacenter: "dc1",
		quota: world.workloads.find((workload) => workload.quota !== undefined)?.quota?.(startedServer),
		enrollment: () => enrollment,
		leadership:
			world.workloads.find((each) => each.leadership)?.leadership?.(startedServer) ?? startedServer.leadership,
		leaderAddress,
		peerAddresses: () => [],
		...(acl === undefined ? {} : { acl }),
	});

	for (const { onServerStarted } of world.workloads) onServerStarted?.({ ...startedServer, endpoints });
	return endpoints as Endpoints;
}
