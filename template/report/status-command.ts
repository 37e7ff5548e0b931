import { flagsHelp, parseFlags } from "../../lib/options/flags.ts";
import { parseListenAddress } from "../config/index.ts";
import { formatStatus, type Status } from "./status.ts";

/** The timeout for the running program's response. */
const responseTimeoutMs = 5_000;

const flags = {
	http: {
		kind: "string",
		usage: "Address of the running disco-template (the value of its -http flag)",
		placeholder: "[HOST:]PORT",
	},
	json: { kind: "bool", usage: "Print JSON" },
} as const;

const help = `Usage: disco-template status [options]

  Show what a running disco-template has rendered and which data it is waiting for. Exit with
  status 1 if it is not ready.

Options:
${flagsHelp(flags)}
`;

/**
 * Implements `disco-template status [-http ADDR] [-json]`, which prints the status of a running program. Resolves with
 * 0 if it is ready, and with 1 otherwise. Throws if a flag or the address is invalid, or if the program does not
 * respond.
 */
export async function statusCommand(args: readonly string[], print: (text: string) => void): Promise<number> {
	const { values, rest, help: wantsHelp } = parseFlags(args, flags);
	if (wantsHelp) {
		print(help);
		return 0;
	}

	const address = values.http ?? rest[0] ?? process.env["DISCO_TEMPLATE_HTTP"];
	if (address === undefined)
		throw new Error("status: specify the address of the running disco-template with -http [HOST:]PORT");
	const { host, port } = parseListenAddress(address);

	const url = `http://${host.includes(":") ? `[${host}]` : host}:${port}/v1/templates`;
	const response = await fetch(url, { signal: AbortSignal.timeout(responseTimeoutMs) }).catch(() => undefined);
	if (response?.ok !== true)
		throw new Error(`status: no response from ${url}; is disco-template running with -http ${address}?`);

	const status = (await response.json()) as Status;
	print(values.json === true ? `${JSON.stringify(status, null, "\t")}\n` : formatStatus(status));
	return status.Ready ? 0 : 1;
}
