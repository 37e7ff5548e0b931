import { type DefaultPolicy, explainNeeds, type NamedNeed } from "../../../agent/security/policy/index.ts";
import { type AclExplainRequest, type AclExplanation, type Client, isHttpStatus } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { outputWidth } from "../../../lib/terminal/wrap.ts";
import { simpleCommand } from "../../command.ts";
import { clientFlags, withClient } from "../../input/client-flags.ts";
import { formatFlags, jsonText, wantsJson } from "../../output/format.ts";
import { formatExplanation } from "./explanation-text.ts";
import { resolveAccessorId } from "./find.ts";
import { hasDashesOnlyInNames, parseNeeds } from "./needs.ts";
import { loadPolicyOptions, policyFlags } from "./policies.ts";

const exitCodeDenied = 2;
const httpMethodPattern = /^[a-z]+$/i;
/** Matches the start of an absolute path or of an HTTP(S) URL. */
const pathOrUrlPattern = /^(?:https?:\/)?\//i;

export const aclExplain = simpleCommand({
	usage: "[options] METHOD PATH | PERMISSION [NAME] ...",
	about: `Print whether a token may send a request, which rule decides that, which other rules are overridden, and the smallest policy that would allow a denied
request. The request is not carried out. Without -accessor-id, the request is checked against the token that this command uses. With -rules or an identity, the
command evaluates those policies without an agent.

You can specify permissions instead of a request. A PERMISSION is a resource and an access level, such as key:write or service:read. NAME is the key, service, node,
session's node, event or query; acl, keyring and operator take no NAME. key:write-prefix checks whether everything below a prefix may be deleted. The exit
code is 0 if everything is allowed and 2 if something is denied.`,
	examples: [
		"disco acl explain -accessor-id 7090591a PUT /v1/kv/app/color",
		"disco acl explain key:write app/db operator:read",
		"disco acl explain -rules web.hcl -rules base.hcl key:write app/db",
		"disco acl explain -service-identity web service:write web node:read n1",
	],
	flags: {
		"accessor-id": {
			kind: "string",
			usage: "Accessor ID of the token, or a unique prefix",
			placeholder: "id",
			aliases: ["accessor", "id"],
		},
		data: { kind: "string", usage: "Body of the request", placeholder: "text" },
		...policyFlags,
		"default-policy": {
			kind: "string",
			usage: "With -rules: the policy if no rule matches, allow or deny (default: deny)",
			placeholder: "policy",
		},
		...formatFlags,
		...clientFlags,
	},
	literal: hasDashesOnlyInNames,
	async run({ values, rest }, io) {
		const isJson = wantsJson(values.format);
		const defaultPolicy = parseDefaultPolicy(values["default-policy"]);
		const request = parseRequest(rest);
		// Without a request, the arguments list the permissions to check (the "needs").
		const needs = request === undefined ? parseNeeds(rest) : [];

		const policies = await loadPolicyOptions(values, io);
		if (policies !== undefined && (request !== undefined || values["accessor-id"] !== undefined)) {
			throw new DiscoError(
				"ARGUMENT_INVALID",
				"-rules and identities work only with permissions such as key:write app/db, not with a request or -accessor-id",
			);
		}
		for (const warning of (policies ?? []).flatMap(({ warnings }) => warnings)) io.stderr(`Warning: ${warning}\n`);

		const explainOnAgent = async (client: Client) => {
			const { "accessor-id": accessor, data } = values;
			const tokenField = accessor === undefined ? {} : { AccessorID: await resolveAccessorId(client, accessor) };
			const bodyField = data === undefined ? {} : { Body: data };
			return fetchExplanation(client, { ...tokenField, ...bodyField, ...request }, needs);
		};

		// Policies from the command line are evaluated locally. Otherwise, the agent explains the result for a token.
		const explanation: AclExplanation =
			policies === undefined
				? await withClient(values, io, explainOnAgent)
				: explainNeeds(policies, defaultPolicy, needs);
		io.stdout(isJson ? jsonText(explanation) : formatExplanation(explanation, outputWidth(io)));
		return chooseExitCode(explanation);
	},
});

function chooseExitCode({ Allowed, Needs, Lists = [], OtherError }: AclExplanation): number {
	// Such a request would fail before any permission is checked, so it is neither allowed nor denied.
	const failsBeforeAuthorization = OtherError !== undefined && Needs.length + Lists.length === 0;
	if (failsBeforeAuthorization) return 1;
	return Allowed ? 0 : exitCodeDenied;
}

function parseDefaultPolicy(text = "deny"): DefaultPolicy {
	if (text === "allow" || text === "deny") return text;
	throw new DiscoError("FLAG_VALUE_INVALID", `option -default-policy: invalid value "${text}"; expected allow or deny`);
}

/** Parses a request such as `PUT /v1/kv/a`. Returns undefined if the words are not a request. */
function parseRequest(words: readonly string[]): Pick<AclExplainRequest, "Method" | "Path"> | undefined {
	const [method = "", path = "", ...extraWords] = words;
	if (!httpMethodPattern.test(method) || !pathOrUrlPattern.test(path)) return undefined;
	if (extraWords.length > 0)
		throw new DiscoError("ARGUMENT_INVALID", `unexpected argument "${extraWords[0]}" after METHOD and PATH`);
	return { Method: method.toUpperCase(), Path: path };
}

/**
 * Requests an explanation from the agent. Consul's agents do not have this endpoint, so for them it falls back to
 * checking whether the caller's own token has the listed permissions.
 */
async function fetchExplanation(
	client: Client,
	request: AclExplainRequest,
	needs: readonly NamedNeed[],
): Promise<AclExplanation> {
	const permissions = needs.map(({ permissionName, name }) => ({ Permission: permissionName, Name: name }));
	try {
		return await client.acl.explain({ ...request, ...(needs.length === 0 ? {} : { Permissions: permissions }) });
	} catch (error) {
		if (!isHttpStatus(error, 404)) throw error;
		if (needs.length > 0 && request.AccessorID === undefined) return explainByAuthorize(client, needs);
		throw new DiscoError(
			"ACL_EXPLAIN_UNKNOWN",
			"this agent cannot explain requests; it can only check whether your own token has permissions such as key:write app/db",
		);
	}
}

/** Builds a minimal explanation from the authorize endpoint, which reports only whether each permission is granted. */
async function explainByAuthorize({ acl }: Client, needs: readonly NamedNeed[]): Promise<AclExplanation> {
	const responses = await acl.authorize(
		needs.map(({ permission, name }) => {
			// "tree" is `key:write-prefix`, which this endpoint cannot check.
			if (permission === "tree") throw new DiscoError("ARGUMENT_INVALID", "this agent cannot explain key:write-prefix");
			return { Resource: permission.resource, Access: permission.access, Segment: name };
		}),
	);

	return {
		Allowed: responses.every(({ Allow }) => Allow),
		Smallest: "",
		DefaultPolicy: "",
		Needs: needs.map(({ permissionName, name }, at) => ({
			Permission: permissionName,
			Name: name,
			Allowed: responses[at]?.Allow ?? false,
			Rule: null,
			Overruled: [],
			Blocking: [],
			Missing: "",
			TooNarrow: null,
		})),
	};
}
