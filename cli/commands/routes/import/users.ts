import { parseUsers } from "../../../../balancer/index.ts";
import { DiscoError } from "../../../../lib/errors.ts";
import { decodeText } from "../../../../lib/text/index.ts";
import { routeKeys } from "../../../../protocol/routes/index.ts";
import { splitList } from "../../../../registrator/importers/index.ts";
import type { Middleware } from "./middlewares.ts";

export type ReadFile = (path: string) => Promise<Uint8Array>;

/**
 * Returns one `name:hash` line for each user that the balancer can authenticate. Other users are reported in `leftOut`.
 */
export async function readBasicAuthUsers(
	{ name, settings }: Middleware,
	readFile: ReadFile,
	leftOut: string[],
): Promise<string> {
	const report = (text: string) =>
		leftOut.push(`users of ${name}: ${text}; store them with "disco kv put ${routeKeys.users}${name} -"`);

	const lines = [...splitList(settings.get("basicauth.users"))];
	const path = settings.get("basicauth.usersfile");
	try {
		if (path) lines.unshift(decodeText(await readFile(path), path));
	} catch (error) {
		if (!(error instanceof DiscoError)) throw error;
		report(error.message);
		if (lines.length === 0) return "";
	}

	const list = parseUsers(lines.join("\n"));
	const problem = "problem" in list ? list.problem : list.leftOut;
	if (problem !== undefined) report(problem);
	return "problem" in list ? "" : list.users.map((pair) => `${pair.join(":")}\n`).join("");
}
