import { DiscoError, errorMessage } from "../../../../lib/errors.ts";
import { mapOf, objectOf, text } from "../../../../lib/json/index.ts";
import type { AclEndpoints } from "../../../endpoints/index.ts";
import { decodeBodyWithPrefix, isBlank, jsonBody } from "../../handler/body.ts";
import { readOptions, writeOptions } from "../../handler/read-options.ts";
import { json, type Reply } from "../../handler/reply.ts";
import type { ApiRequest, Context, Route } from "../../handler/route.ts";
import { aclOperation } from "./family.ts";
import { replicationJson, tokenToJson } from "./json.ts";

const bootstrapBody = objectOf({ BootstrapSecret: text });
const loginBody = objectOf({ AuthMethod: text, BearerToken: text, Meta: mapOf(text) });

/** The endpoints that require no permission: bootstrap, login, logout and replication status. */
export const aclLoginRoutes: readonly Route[] = [
	{
		path: "/v1/acl/bootstrap",
		about: { PUT: { summary: "Create the initial management token, which has all permissions; works only once" } },
		methods: { PUT: aclOperation("bootstrap", bootstrap, bootstrapBody) },
	},
	{
		path: "/v1/acl/login",
		about: { POST: { summary: "Exchange a credential from another system for a token", query: ["dc"] } },
		methods: { POST: aclOperation("login", login, loginBody) },
	},
	{
		path: "/v1/acl/logout",
		about: { POST: { summary: "Delete the caller's token, which must have been created by a login", query: ["dc"] } },
		methods: { POST: aclOperation("logout", logout) },
	},
	{
		path: "/v1/acl/replication",
		about: { GET: { summary: "Read the status of replication from the primary datacenter", query: ["dc"] } },
		methods: { GET: aclOperation("replication", replication) },
	},
];

/** Creates the first token. `ID` repeats the secret under the field name that Consul used before 1.4. */
async function bootstrap(request: ApiRequest, _: Context, acl: AclEndpoints): Promise<Reply> {
	const body = jsonBody(request);
	const fields = isBlank(body) ? {} : decodeBodyWithPrefix("Request decode failed", body, bootstrapBody);
	const token = await acl.bootstrap(fields.BootstrapSecret ?? "", writeOptions(request));
	return json({ ID: token.secretId, ...tokenToJson(token) });
}

/**
 * Maximum number of failed logins per client and second. Successful logins are not limited, because Nomad logs in for
 * every task, always from the same address.
 */
const failuresPerSecondMax = 10;
/**
 * Delay before responding to a failed login that exceeds the limit. A client can open only a limited number of
 * connections, so the delay also limits how fast it can guess.
 */
const failurePauseMs = 1_000;

async function login(request: ApiRequest, { logins, clock }: Context, acl: AclEndpoints): Promise<Reply> {
	const address = request.connectionAddress();
	const fields = decodeBodyWithPrefix("Failed to decode request body", jsonBody(request), loginBody);
	const credential = {
		authMethod: fields.AuthMethod ?? "",
		bearerToken: fields.BearerToken ?? "",
		meta: fields.Meta ?? {},
	};

	try {
		return json(tokenToJson(await acl.login(credential, writeOptions(request))));
	} catch (error) {
		// A login that failed because the servers are unavailable does not count towards the client's limit.
		const isTemporary = error instanceof DiscoError && (error.retryable || error.code === "NO_LEADER");
		if (isTemporary || logins.tryAcquire(address, failuresPerSecondMax)) throw error;

		await new Promise<void>((resolve) => clock.after(failurePauseMs, resolve));
		const text = `more than ${failuresPerSecondMax} logins from ${address} failed within one second: ${errorMessage(error)}`;
		throw new DiscoError("LOGINS_TOO_MANY", text, { retryable: true });
	}
}

async function logout(request: ApiRequest, _: Context, acl: AclEndpoints): Promise<Reply> {
	await acl.logout(writeOptions(request));
	return json(true);
}

async function replication(request: ApiRequest, _: Context, acl: AclEndpoints): Promise<Reply> {
	return json(replicationJson(await acl.replication(readOptions(request))));
}
