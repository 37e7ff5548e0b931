import { type Command, type CommandEntry, commandGroup } from "../command.ts";
import { routesList } from "./routes/list.ts";

const commands: Readonly<Record<string, CommandEntry>> = {
	add: {
		summary: "Route a domain to a host outside Docker",
		load: async () => (await import("./routes/add.ts")).routesAdd,
	},
	adopt: {
		summary: "Take over the existing DNS records of a host",
		load: async () => (await import("./routes/adopt.ts")).routesAdopt,
	},
	ban: {
		summary: "Block an address or a network",
		load: async () => (await import("./routes/ban.ts")).routesBan,
	},
	bans: {
		summary: "List the banned addresses and networks",
		load: async () => (await import("./routes/ban.ts")).routesBans,
	},
	ca: {
		summary: "Print the certificate of the local CA for .localhost, .test and .internal",
		load: async () => (await import("./routes/ca.ts")).routesCa,
	},
	import: {
		summary: "Import Traefik's configuration files",
		load: async () => (await import("./routes/import/command.ts")).routesImport,
	},
	log: {
		summary: "Print failed requests with their causes",
		load: async () => (await import("./routes/log.ts")).routesLog,
	},
	move: {
		summary: "Move the internal name of a database to another instance",
		load: async () => (await import("./routes/move.ts")).routesMove,
	},
	options: {
		summary: "List, write or delete option sets",
		load: async () => (await import("./routes/options.ts")).routesOptions,
	},
	release: {
		summary: "Release a reserved host",
		load: async () => (await import("./routes/reserve.ts")).routesRelease,
	},
	remove: {
		summary: "Remove an added route, or one whose containers are gone",
		load: async () => (await import("./routes/add.ts")).routesRemove,
	},
	renew: {
		summary: "Order a new certificate for a host",
		load: async () => (await import("./routes/renew.ts")).routesRenew,
	},
	reserve: {
		summary: "Reserve a host for specific services",
		load: async () => (await import("./routes/reserve.ts")).routesReserve,
	},
	unban: {
		summary: "Lift a ban",
		load: async () => (await import("./routes/ban.ts")).routesUnban,
	},
};
const group = commandGroup("", commands);

/** Runs a subcommand or, if none is given, lists or explains routes. */
export const routes: Command = {
	...routesList,
	commands,
	run(args, io, path) {
		const isSubcommand = Object.hasOwn(commands, args[0] ?? "");
		return (isSubcommand ? group : routesList).run(args, io, path);
	},
};
