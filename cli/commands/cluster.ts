import { commandGroup } from "../command.ts";

const token = commandGroup("Manage the tokens that agents use to join the cluster.", {
	create: {
		summary: "Create a join token, and print the command for the new machine",
		load: async () => (await import("./cluster/token.ts")).tokenCreate,
	},
	list: { summary: "Print the join tokens", load: async () => (await import("./cluster/token.ts")).tokenList },
	revoke: { summary: "Revoke a join token", load: async () => (await import("./cluster/token.ts")).tokenRevoke },
});

const rotate = commandGroup("Replace the keys of the cluster.", {
	ca: {
		summary: "Replace the CA that signs certificates",
		load: async () => (await import("./cluster/rotate-ca.ts")).rotateCa,
	},
	gossip: {
		summary: "Replace the key that encrypts gossip",
		load: async () => (await import("./cluster/rotate.ts")).rotateGossip,
	},
	routes: {
		summary: "Replace the keys of sites, the ACME account and the local CA",
		load: async () => (await import("./cluster/rotate-routes.ts")).rotateRoutes,
	},
});

export const cluster = commandGroup("Create a secure cluster, and manage its agents and keys.", {
	init: {
		summary: "Create a cluster, and run its first server",
		load: async () => (await import("./cluster/init.ts")).init,
	},
	join: {
		summary: "Add this machine to a cluster, and run its agent",
		load: async () => (await import("./cluster/join.ts")).join,
	},
	recover: {
		summary: "Continue with this server alone after the others were lost",
		load: async () => (await import("./cluster/recover.ts")).recover,
	},
	remove: {
		summary: "Remove an agent from the cluster",
		load: async () => (await import("./cluster/remove.ts")).remove,
	},
	rotate: { summary: "Replace the keys of the cluster", load: async () => rotate },
	secure: {
		summary: "Make an open cluster secure, in stages and without a restart",
		load: async () => (await import("./cluster/secure.ts")).secure,
	},
	status: {
		summary: "Print the agents of the cluster",
		load: async () => (await import("./cluster/status.ts")).status,
	},
	token: { summary: "Manage join tokens", load: async () => token },
});
