import { commandGroup } from "../command.ts";

const raft = commandGroup("Show and change the Raft peers.", {
	"list-peers": {
		summary: "Print the Raft peers",
		load: async () => (await import("./operator/raft-list-peers.ts")).raftListPeers,
	},
	"remove-peer": {
		summary: "Remove a server that is permanently lost",
		load: async () => (await import("./operator/raft-remove-peer.ts")).raftRemovePeer,
	},
	"transfer-leader": {
		summary: "Make another server the leader",
		load: async () => (await import("./operator/raft-transfer-leader.ts")).raftTransferLeader,
	},
});

const autopilot = commandGroup("Show and change how servers are added, removed and monitored.", {
	"get-config": {
		summary: "Print the settings",
		load: async () => (await import("./operator/autopilot-get-config.ts")).autopilotGetConfig,
	},
	"set-config": {
		summary: "Change settings",
		load: async () => (await import("./operator/autopilot-set-config.ts")).autopilotSetConfig,
	},
	state: {
		summary: "Print the health of the servers",
		load: async () => (await import("./operator/autopilot-state.ts")).autopilotState,
	},
});

const usage = commandGroup("Count what is registered.", {
	instances: {
		summary: "Count services, instances and nodes",
		load: async () => (await import("./operator/usage-instances.ts")).usageInstances,
	},
});

export const operator = commandGroup("Manage the servers.", {
	autopilot: {
		summary: "Manage how servers are added and removed, and show their health",
		load: async () => autopilot,
	},
	raft: { summary: "Manage the Raft peers", load: async () => raft },
	usage: { summary: "Count services, instances and nodes", load: async () => usage },
});
