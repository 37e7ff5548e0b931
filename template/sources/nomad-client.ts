import { DiscoError } from "../../lib/errors.ts";
import type { NomadLayer } from "../../lib/secrets/blocks.ts";
import { openConnection, type Variables } from "../../lib/secrets/connection.ts";
import { connectionSettings } from "../../lib/secrets/settings.ts";
import type { NomadRead } from "../dependencies/index.ts";

/** How long Nomad may take to respond, in addition to the wait time of a blocking query. */
const responseTimeoutMs = 15_000;

/**
 * Returns a function that reads from Nomad. Settings that are not configured are taken from the `NOMAD_*` environment
 * variables. With `compat`, a list of variables that the token is not allowed to read is returned as empty.
 *
 * Read errors: `READ_DENIED`, `NOMAD_STATUS`, `ANSWER_INVALID`, and connection errors.
 */
export function nomadReader(config: NomadLayer, variables: Variables, compat: boolean): NomadRead {
	const variable = (name: string) => variables[`NOMAD_${name}`]?.trim() || undefined;
	const address = config.address || (variable("ADDR") ?? "127.0.0.1:4646");
	const connection = openConnection(connectionSettings("Nomad", { ...config, address }, variable, variables));

	const token = config.token || variable("TOKEN");
	const { auth_username: user = "", auth_password: password = "" } = config;
	const auth = user === "" && password === "" ? variable("HTTP_AUTH") : `${user}:${password}`;
	const headers = {
		...(token === undefined ? {} : { "X-Nomad-Token": token }),
		...(auth === undefined ? {} : { Authorization: `Basic ${Buffer.from(auth).toString("base64")}` }),
	};
	const defaults = { namespace: config.namespace || variable("NAMESPACE"), region: variable("REGION") };

	return async (path, parameters, { index, waitMs, consistency, signal }) => {
		const query = new URLSearchParams(index > 0 ? { index: String(index), wait: `${waitMs}ms` } : {});
		if (consistency === "stale") query.set("stale", "");
		for (const [name, value] of [...Object.entries(defaults), ...Object.entries(parameters)])
			if (value) query.set(name, value);

		// Nomad adds up to 1/16 of the wait time as jitter.
		const timeoutMs = responseTimeoutMs + (index > 0 ? waitMs + waitMs / 16 : 0);
		const response = await connection.send({ method: "GET", target: `${path}?${query}`, headers, timeoutMs, signal });
		const { status, text } = response;
		const meta = {
			index: Number(response.headers["x-nomad-index"] ?? 0),
			lastContactMs: Number(response.headers["x-nomad-lastcontact"] ?? 0),
		};

		// A proxy in front of Nomad can return a 404 of its own while Nomad is down. That one has no index.
		const isMissingVariable = status === 404 && path.startsWith("/v1/var/") && "x-nomad-index" in response.headers;
		const isHiddenList = status === 403 && compat && path === "/v1/vars";
		if (isMissingVariable || isHiddenList) return { ...meta, value: undefined };

		const summary = `Nomad returned ${status} for GET ${path}`;
		if (status === 403)
			throw new DiscoError("READ_DENIED", `${summary}: ${text.trim().slice(0, 200)}; check NOMAD_TOKEN`);
		if (status !== 200) throw new DiscoError("NOMAD_STATUS", `${summary}: ${text.trim().slice(0, 1000)}`);

		try {
			return { ...meta, value: JSON.parse(text) };
		} catch {
			// Leave out the parser's error, because it may quote a secret.
			throw new DiscoError("ANSWER_INVALID", `${summary}, but the body is not JSON; check the address`);
		}
	};
}
