import { omitUndefined } from "../../../lib/collections/omit-undefined.ts";
import { formatDuration } from "../../../lib/duration.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, withClient } from "../../input/client-flags.ts";
import { type AutopilotConfig, autopilotConfigPath } from "./autopilot-config.ts";

/** Limits the retries. An attempt fails if another client changes the settings between the read and the write. */
const attemptsMax = 5;

export const autopilotSetConfig = simpleCommand({
	usage: "[options]",
	about: "Change the specified Autopilot settings and leave all others unchanged.",
	examples: ["disco operator autopilot set-config -cleanup-dead-servers=false"],
	flags: {
		"cleanup-dead-servers": {
			kind: "string",
			usage: "Whether to remove failed servers automatically: true or false",
		},
		datacenter: { kind: "string", usage: "Datacenter to use (default: the agent's own)", placeholder: "name" },
		"disable-upgrade-migration": { kind: "string", usage: "Accepted for compatibility", hidden: true },
		"last-contact-threshold": {
			kind: "duration",
			usage: "Mark a server unhealthy after this long without contact with the leader",
		},
		"max-trailing-logs": {
			kind: "int",
			usage: "Mark a server unhealthy if it trails the leader by more than this many entries",
			placeholder: "entries",
		},
		"min-quorum": {
			kind: "int",
			usage: "Minimum number of servers to keep when removing failed ones",
			placeholder: "count",
		},
		"redundancy-zone-tag": { kind: "string", usage: "Accepted for compatibility", hidden: true },
		"server-stabilization-time": {
			kind: "duration",
			usage: "How long a new server must be healthy before it becomes a voter",
		},
		"upgrade-version-tag": { kind: "string", usage: "Accepted for compatibility", hidden: true },
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");

		const changes = omitUndefined({
			CleanupDeadServers: parseBooleanFlag("cleanup-dead-servers", values["cleanup-dead-servers"]),
			LastContactThreshold: formatOptionalDuration(values["last-contact-threshold"]),
			MaxTrailingLogs: requireNonNegative("max-trailing-logs", values["max-trailing-logs"]),
			MinQuorum: requireNonNegative("min-quorum", values["min-quorum"]),
			ServerStabilizationTime: formatOptionalDuration(values["server-stabilization-time"]),
			RedundancyZoneTag: values["redundancy-zone-tag"],
			DisableUpgradeMigration: parseBooleanFlag("disable-upgrade-migration", values["disable-upgrade-migration"]),
			UpgradeVersionTag: values["upgrade-version-tag"],
		});

		return withClient(values, io, async (client) => {
			for (let attempt = 0; attempt < attemptsMax; attempt++) {
				const response = await client.call({ path: autopilotConfigPath });
				const current = JSON.parse(response.body.toString("utf8")) as AutopilotConfig;

				const written = await client.call({
					method: "PUT",
					path: autopilotConfigPath,
					query: { cas: current.ModifyIndex },
					json: { ...current, ...changes },
				});
				// The write is a check-and-set, so it returns false if the settings have changed since they were read.
				if (written.body.toString("utf8").trim() !== "true") continue;

				io.stdout("Configuration updated\n");
				return 0;
			}

			throw new DiscoError("CONFLICT", "other clients keep changing the settings; try again");
		});
	},
});

function formatOptionalDuration(ms: number | undefined): string | undefined {
	return ms === undefined ? undefined : formatDuration(ms);
}

function requireNonNegative(flag: string, value: number | undefined): number | undefined {
	if (value !== undefined && value < 0)
		throw new DiscoError("FLAG_VALUE_INVALID", `option -${flag} must not be negative (got ${value})`);
	return value;
}

function parseBooleanFlag(flag: string, text: string | undefined): boolean | undefined {
	if (text === undefined) return undefined;
	if (text !== "true" && text !== "false") {
		throw new DiscoError("FLAG_VALUE_INVALID", `option -${flag} must be true or false (got "${text}")`);
	}
	return text === "true";
}
