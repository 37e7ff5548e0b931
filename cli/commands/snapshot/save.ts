import { extname } from "node:path";
import type { Client } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, serverFlags, withClient } from "../../input/client-flags.ts";
import { saveState } from "./save-state.ts";

export const snapshotSave = simpleCommand({
	usage: "[options] FILE",
	about:
		"Write the entire state of the datacenter to a file that only its owner can read. An existing file is replaced only once the new one is complete.",
	examples: ["disco snapshot save backup.snap", "disco snapshot save -format=consul for-consul.snap"],
	flags: {
		"append-filename": {
			kind: "string",
			usage: "Details about the agent to append to the file name, separated by commas: version, dc, node, status",
			placeholder: "parts",
		},
		format: { kind: "string", usage: "Set to consul to write a file that Consul can restore", placeholder: "name" },
		...serverFlags,
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 1, 1, "one FILE");
		const [fileArgument = ""] = rest;
		const parts = parsePartNames(values["append-filename"]);
		const { format } = values;
		if (format !== undefined && format !== "consul")
			throw new DiscoError("FLAG_VALUE_INVALID", `option -format only accepts consul (got "${format}")`);

		return withClient(values, io, async (client) => {
			const file = parts.length === 0 ? fileArgument : appendParts(fileArgument, await readFileParts(client), parts);
			const { index, leftOut } = await saveState(client, file, { stale: values.stale === true, format });
			io.stdout(`Saved: ${file} (index ${index})\n`);
			if (leftOut !== undefined)
				io.stderr(`Left out, because Consul has no such records: ${leftOut.replaceAll(",", ", ")}\n`);
			return 0;
		});
	},
});

/** The details about the agent that `-append-filename` can add to the file name. */
const partNames = ["version", "dc", "node", "status"] as const;
type FileParts = Readonly<Record<(typeof partNames)[number], string>>;

function parsePartNames(text: string | undefined): readonly (keyof FileParts)[] {
	const requested = (text ?? "").split(",").filter((each) => each !== "");
	const unknown = requested.find((each) => !partNames.some((name) => name === each));
	if (unknown !== undefined) {
		throw new DiscoError(
			"FLAG_VALUE_INVALID",
			`option -append-filename: invalid value "${unknown}"; expected version, dc, node or status`,
		);
	}

	// The parts always appear in this order, as in Consul.
	return partNames.filter((name) => requested.includes(name));
}

async function readFileParts(client: Client): Promise<FileParts> {
	const { Config, Stats } = await client.agent.self();
	const isLeader = Stats?.["consul"]?.["leader"] === "true";
	return {
		version: Config.Version,
		dc: Config.Datacenter,
		node: Config.NodeName,
		status: isLeader ? "leader" : "follower",
	};
}

/** Adds the parts to a file name: `backup.snap` becomes `backup-1.14.4-dc1.snap`. */
function appendParts(file: string, values: FileParts, parts: readonly (keyof FileParts)[]): string {
	const extension = extname(file);
	const stem = extension === "" ? file : file.slice(0, -extension.length);
	return `${[stem, ...parts.map((part) => values[part].replaceAll("/", "_"))].join("-")}${extension}`;
}
