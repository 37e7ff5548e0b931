import { readJson } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { hostPort } from "../../../lib/net/ip-address.ts";
import { fittedColumns, formatPairs } from "../../../lib/terminal/columns.ts";
import { type AgentMember, memberStatus } from "../../../protocol/api/index.ts";
import { type CommandIo, isCompatible, simpleCommand } from "../../command.ts";
import { clientFlags, withClient } from "../../input/client-flags.ts";
import { allNodes } from "../../input/hidden-entries.ts";
import { formatFlags, jsonText, wantsJson } from "../../output/format.ts";

/** Maps the numeric gossip status of a member to its name. */
const statusNames: Readonly<Record<number, string>> = Object.fromEntries(
	Object.entries(memberStatus).map(([name, status]) => [status, name]),
);

export const members = simpleCommand({
	usage: "[options]",
	about: "Print the agents of the pool with their state and versions. The exit code is 2 if no member matches.",
	examples: ["disco members", "disco members -detailed -status 'alive|failed'"],
	flags: {
		...formatFlags,
		detailed: { kind: "bool", usage: "Print all tags" },
		filter: { kind: "string", usage: "List only members that match this expression", placeholder: "expression" },
		segment: { kind: "string", usage: "Accepted for compatibility", hidden: true },
		status: {
			kind: "string",
			usage: "List only members whose status matches this regular expression",
			placeholder: "regex",
		},
		wan: { kind: "bool", usage: "Print the servers of all datacenters" },
		...clientFlags,
	},
	async run({ values }, io) {
		const json = wantsJson(values.format);
		const statusPattern = parseStatusPattern(values.status ?? ".*");

		const options = values.filter === undefined ? {} : { filter: values.filter };
		const query = { wan: values.wan === true ? "1" : undefined };
		const hasStatus = (member: AgentMember) => statusPattern.test(statusNames[member.Status] ?? "none");
		const all = await withClient(values, io, async (client, _read, hidden) => {
			const response = await readJson<readonly AgentMember[] | null>(client, "/v1/agent/members", options, query);
			// An agent that is not in the WAN pool returns null.
			const members = response.value ?? [];
			if (!members.some(hasStatus)) await hidden.refuse(response, allNodes);
			return members;
		});

		const listed = all
			.filter(hasStatus)
			.map((member) => ({ member, segment: segmentName(member) }))
			.sort((a, b) => compare(a.segment, b.segment) || compare(a.member.Name, b.member.Name));

		if (listed.length === 0) {
			// Every agent lists at least itself, so an empty unfiltered list means that ACLs hid the members.
			const isDenied = all.length === 0 && values.wan !== true && values.filter === undefined;
			io.stderr(
				isDenied
					? "The agent returned no members because the request had no token with permission to read nodes; pass one with -token\n"
					: "No member matches\n",
			);
			return 2;
		}

		if (json) {
			io.stdout(jsonText(listed.map(({ member }) => member)));
			return 0;
		}

		io.stdout(values.detailed === true ? formatDetailedMembers(listed, io) : formatMembers(listed, io));
		return 0;
	},
});

interface ListedMember {
	readonly member: AgentMember;
	readonly segment: string;
}

/** Formats the members as a table with all their tags. */
function formatDetailedMembers(listed: readonly ListedMember[], io: CommandIo): string {
	// In a terminal, a space after each comma lets long lists wrap.
	const separator = io.columns === undefined ? "," : ", ";
	const rows = listed.map(({ member, segment }) => [
		member.Name,
		formatAddress(member),
		statusNames[member.Status] ?? "none",
		// `ap` is the member's admin partition, as in Consul.
		formatPairs({ ap: "default", ...member.Tags, segment }, separator),
	]);

	return fittedColumns([["Node", "Address", "Status", "Tags"], ...rows], { width: io.columns, expendable: [] });
}

/** Formats the members as a table. With DISCO_COMPAT=1, the table has only Consul's columns. */
function formatMembers(listed: readonly ListedMember[], io: CommandIo): string {
	const showsDiscoVersion = !isCompatible(io);
	const titles = ["Node", "Address", "Status", "Type", "Build", "Protocol", "DC", "Partition", "Segment"];

	return fittedColumns(
		[
			showsDiscoVersion ? [...titles, "Disco"] : titles,
			...listed.map(({ member, segment }) => [
				member.Name,
				formatAddress(member),
				statusNames[member.Status] ?? "none",
				member.Tags["role"] === "consul" ? "server" : "client",
				(member.Tags["build"] ?? "").split(":")[0] ?? "",
				member.Tags["vsn"] ?? "",
				member.Tags["dc"] ?? "",
				member.Tags["ap"] ?? "default",
				segment,
				...(showsDiscoVersion ? [discoVersion(member)] : []),
			]),
		],
		{ width: io.columns, expendable: ["Partition", "Protocol", "Segment", "DC", "Build"] },
	);
}

/**
 * Returns the member's disco version, or "-" for a Consul agent. disco's `build` tag has the form
 * `API_VERSION:DISCO_VERSION`.
 */
function discoVersion({ Tags }: AgentMember): string {
	const [, version = ""] = (Tags["build"] ?? "").split(":");
	return /^\d/.test(version) ? version : "-";
}

function parseStatusPattern(pattern: string): RegExp {
	try {
		return new RegExp(`^(?:${pattern})$`);
	} catch {
		throw new DiscoError("FLAG_VALUE_INVALID", `option -status: "${pattern}" is not a valid regular expression`);
	}
}

/** Returns the segment of a member. Servers are in every segment. */
function segmentName(member: AgentMember): string {
	return member.Tags["role"] === "consul" ? "<all>" : member.Tags["segment"] || "<default>";
}

function formatAddress(member: AgentMember): string {
	return hostPort(member.Addr, member.Port);
}

function compare(a: string, b: string): number {
	return a < b ? -1 : a > b ? 1 : 0;
}
