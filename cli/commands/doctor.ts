import { outputWidth } from "../../lib/terminal/wrap.ts";
import { diagnose } from "../../status/doctor/diagnose.ts";
import { findingsToJson, formatFindings, formatUnchecked } from "../../status/text/report.ts";
import { requireArguments, simpleCommand } from "../command.ts";
import { clientFlags, withClient } from "../input/client-flags.ts";
import { formatFlags, jsonText, wantsJson } from "../output/format.ts";

const exitCodeProblemsFound = 1;

export const doctor = simpleCommand({
	usage: "[options]",
	about: `Diagnose problems with the agent, the servers, the services, the catalog, DNS and this machine. Each finding has a code, which stays the
same between versions, and a safe next step. The exit code is 0 when nothing is wrong and 1 otherwise.`,
	examples: [
		"disco doctor",
		"disco doctor -resolver 127.0.0.53:53 -certificate /etc/disco/dc1-server-consul-0.pem",
		"disco doctor -format=json | jq -r '.[].Code'",
	],
	flags: {
		resolver: {
			kind: "string",
			usage: "Also query this resolver, which should forward the domain to the agent",
			placeholder: "address",
		},
		certificate: {
			kind: "list",
			usage: "Also check the validity period of this certificate; can be repeated",
			placeholder: "file",
		},
		...formatFlags,
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const json = wantsJson(values.format);

		const options = { nowMs: Date.now, resolver: values.resolver, certificates: values.certificate ?? [] };
		const { findings, ...diagnosis } = await withClient(values, io, (client) => diagnose(client, options));

		const width = outputWidth(io);
		const unchecked = formatUnchecked(diagnosis.unchecked, width);
		if (json) {
			io.stdout(jsonText(findingsToJson(findings)));
			if (unchecked !== "") io.stderr(unchecked);
		} else if (unchecked === "") {
			io.stdout(findings.length === 0 ? "Nothing is wrong.\n" : formatFindings(findings, width));
		} else {
			// Some checks could not run, so do not claim that nothing is wrong.
			const report = findings.length === 0 ? "No problem was found.\n" : formatFindings(findings, width);
			io.stdout(`${report}\n${unchecked}`);
		}

		return findings.length === 0 ? 0 : exitCodeProblemsFound;
	},
});
