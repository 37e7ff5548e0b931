import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, serverFlags, withClient } from "../../input/client-flags.ts";
import { type AutopilotConfig, autopilotConfigPath } from "./autopilot-config.ts";

export const autopilotGetConfig = simpleCommand({
	usage: "[options]",
	about: "Print the Autopilot settings, which control how servers are added, removed and monitored.",
	examples: ["disco operator autopilot get-config"],
	flags: { ...serverFlags, ...clientFlags },
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");

		const response = await withClient(values, io, (client) =>
			client.call({ path: autopilotConfigPath, query: { stale: values.stale } }),
		);
		const config = JSON.parse(response.body.toString("utf8")) as AutopilotConfig;

		const rows: readonly (readonly [string, unknown])[] = [
			["CleanupDeadServers", config.CleanupDeadServers],
			["LastContactThreshold", config.LastContactThreshold],
			["MaxTrailingLogs", config.MaxTrailingLogs],
			["MinQuorum", config.MinQuorum],
			["ServerStabilizationTime", config.ServerStabilizationTime],
			["RedundancyZoneTag", JSON.stringify(config.RedundancyZoneTag ?? "")],
			["DisableUpgradeMigration", config.DisableUpgradeMigration ?? false],
			["UpgradeVersionTag", JSON.stringify(config.UpgradeVersionTag ?? "")],
		];
		io.stdout(rows.map(([name, value]) => `${name} = ${value}\n`).join(""));
		return 0;
	},
});
