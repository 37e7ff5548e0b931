import type { AclToken } from "../../../client/index.ts";
import { formatDuration } from "../../../lib/duration.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { commandGroup, isCompatible, requireArguments, simpleCommand } from "../../command.ts";
import { serverFlags, withClient } from "../../input/client-flags.ts";
import { readSecretArgument } from "../../input/secret-argument.ts";
import { readOrFail, requireOption, resolveAccessorId } from "./find.ts";
import { requireGrants } from "./grants-options.ts";
import { type GrantKind, updateGrants } from "./merge-grants.ts";
import { aclOutputFlags, printAclObject } from "./print.ts";
import { appendFlags, resolveAppendedGrants, resolveTokenGrants, tokenGrantsFlags } from "./token-grants.ts";
import { expandedTokenFormats, tokenFormats, tokenListFormats } from "./token-text.ts";

const descriptionFlag = { kind: "string", usage: "Description", placeholder: "text" } as const;

const accessorFlag = {
	"accessor-id": {
		kind: "string",
		usage: 'Accessor ID of the token (a unique prefix is enough), or "anonymous"',
		placeholder: "id",
		aliases: ["id"],
	},
} as const;

const create = simpleCommand({
	usage: "[options]",
	about: "Create a token, and print it with its secret. Programs send the secret with each request.",
	examples: [
		"disco acl token create -description 'web servers' -policy-name web",
		"disco acl token create -service-identity web -expires-ttl 24h",
		"disco acl token create -templated-policy disco/registrator",
	],
	common: ["description", "policy-name", "role-name", "service-identity", "templated-policy", "expires-ttl"],
	flags: {
		description: descriptionFlag,
		...tokenGrantsFlags,
		"expires-ttl": { kind: "duration", usage: "Delete the token after this time, 1m to 24h", placeholder: "duration" },
		local: { kind: "bool", usage: "Make the token valid only in this datacenter" },
		name: { kind: "string", usage: "Name of the token", placeholder: "name" },
		accessor: { kind: "string", usage: "Accessor ID, a UUID (default: a new one)", placeholder: "uuid" },
		secret: {
			kind: "string",
			usage: "Secret, a UUID (default: a new one); @FILE, or - for standard input",
			placeholder: "uuid",
		},
		...aclOutputFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const secret = values.secret === undefined ? undefined : await readSecretArgument(values.secret, io);

		const created = await withClient(values, io, async (client) => {
			const grants = await resolveTokenGrants(client, values);
			requireGrants(grants, "token");
			return client.acl.createToken({
				...(values.accessor === undefined ? {} : { AccessorID: values.accessor }),
				...(secret === undefined ? {} : { SecretID: secret }),
				...(values.name === undefined ? {} : { Name: values.name }),
				Description: values.description ?? "",
				...grants,
				Local: values.local ?? false,
				...(values["expires-ttl"] === undefined ? {} : { ExpirationTTL: formatDuration(values["expires-ttl"]) }),
			});
		});
		return printAclObject(created, values, io, tokenFormats);
	},
});

const read = simpleCommand({
	usage: "-accessor-id ID | -self [options]",
	about: "Print a token. Its secret is hidden if your own token does not have acl:write.",
	examples: ["disco acl token read -self", "disco acl token read -accessor-id 7090591a -expanded"],
	flags: {
		...accessorFlag,
		self: { kind: "bool", usage: "Print the token that this command uses" },
		expanded: { kind: "bool", usage: "Print the rules of its policies, roles and identities, too" },
		...aclOutputFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const { "accessor-id": idOrPrefix, self = false, expanded = false } = values;
		if (idOrPrefix === undefined && !self) {
			throw new DiscoError("ARGUMENT_INVALID", "no token given; add -accessor-id, or -self for your own");
		}

		const token = await withClient(values, io, async (client, options) => {
			// With -self and -expanded, the token is read again by its ID, because only that endpoint can expand it.
			const selfToken = self ? (await client.acl.selfToken(options)).value : undefined;
			if (selfToken !== undefined && !expanded) return selfToken;
			const id = selfToken?.AccessorID ?? (await resolveAccessorId(client, idOrPrefix ?? ""));
			return readOrFail(client, "token", id, async () => (await client.acl.token(id, { ...options, expanded })).value);
		});
		return printAclObject(token, values, io, expanded ? expandedTokenFormats : tokenFormats);
	},
});

/** Consul's older way to add permissions. These options still work, but are hidden in favour of `-append-...`. */
const mergeFlags = {
	"merge-policies": { kind: "bool", usage: "Add policies instead of replacing them", hidden: true },
	"merge-roles": { kind: "bool", usage: "Add roles instead of replacing them", hidden: true },
	"merge-service-identities": { kind: "bool", usage: "Add services instead of replacing them", hidden: true },
	"merge-node-identities": { kind: "bool", usage: "Add nodes instead of replacing them", hidden: true },
} as const;

const mergeFlagByKind: Readonly<Record<GrantKind, keyof typeof mergeFlags | undefined>> = {
	Policies: "merge-policies",
	Roles: "merge-roles",
	ServiceIdentities: "merge-service-identities",
	NodeIdentities: "merge-node-identities",
	TemplatedPolicies: undefined,
};

const update = simpleCommand({
	usage: "-accessor-id ID [options]",
	about: `Change a token. -policy-name and similar options replace the permissions of the same kind; -append-policy-name and similar options add to
them. Everything else stays as it is.`,
	examples: [
		"disco acl token update -accessor-id 7090591a -append-policy-name web-write",
		"disco acl token update -accessor-id anonymous -templated-policy builtin/dns",
	],
	common: ["accessor-id", "description", "policy-name", "append-policy-name", "role-name", "append-role-name"],
	flags: {
		...accessorFlag,
		description: descriptionFlag,
		...tokenGrantsFlags,
		...appendFlags,
		...mergeFlags,
		...aclOutputFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const idOrPrefix = requireOption(values["accessor-id"], "-accessor-id");

		const updated = await withClient(values, io, async (client) => {
			const id = await resolveAccessorId(client, idOrPrefix);
			const token = await readOrFail(client, "token", id, async () => (await client.acl.token(id)).value);

			// `-var` belongs to `-append-templated-policy` if that is specified, and to `-templated-policy` otherwise.
			const appendsTemplate = values["append-templated-policy"] !== undefined;
			const { var: variables, ...valuesWithoutVar } = values;
			const grants = updateGrants(
				token,
				{
					specified: await resolveTokenGrants(client, appendsTemplate ? valuesWithoutVar : values),
					appended: await resolveAppendedGrants(client, {
						...valuesWithoutVar,
						...(variables === undefined ? {} : { var: variables }),
					}),
				},
				{
					shouldMerge: (kind) => {
						const option = mergeFlagByKind[kind];
						return option !== undefined && values[option] === true;
					},
					// Consul removes the kinds of permissions that the command line does not mention, so do that only in
					// compatibility mode.
					keepsUnmentioned: !isCompatible(io),
				},
			);

			return client.acl.updateToken(id, {
				...unchangedFields(token),
				Description: values.description ?? token.Description,
				...grants,
			});
		});
		return printAclObject(updated, values, io, tokenFormats);
	},
});

/** Returns the fields of a token that an update must send again unchanged. */
function unchangedFields({ SecretID, Name, Local, ExpirationTime, AuthMethod }: AclToken) {
	return {
		SecretID,
		...(Name === undefined ? {} : { Name }),
		Local,
		...(ExpirationTime === undefined ? {} : { ExpirationTime }),
		...(AuthMethod === undefined ? {} : { AuthMethod }),
	};
}

const clone = simpleCommand({
	usage: "-accessor-id ID [options]",
	about: "Create a token with the permissions of another one, and print it with its secret.",
	flags: { ...accessorFlag, description: descriptionFlag, ...aclOutputFlags },
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const idOrPrefix = requireOption(values["accessor-id"], "-accessor-id");
		const cloned = await withClient(values, io, async (client) => {
			const id = await resolveAccessorId(client, idOrPrefix);
			return readOrFail(client, "token", id, () => client.acl.cloneToken(id, values.description ?? ""));
		});
		return printAclObject(cloned, values, io, tokenFormats);
	},
});

const remove = simpleCommand({
	usage: "-accessor-id ID [options]",
	about: "Delete a token. Requests with its secret are rejected immediately.",
	flags: { ...accessorFlag, ...serverFlags },
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const idOrPrefix = requireOption(values["accessor-id"], "-accessor-id");

		const id = await withClient(values, io, async (client) => {
			const fullId = await resolveAccessorId(client, idOrPrefix);
			await client.acl.deleteToken(fullId);
			return fullId;
		});
		io.stdout(`Deleted: token ${id}\n`);
		return 0;
	},
});

const list = simpleCommand({
	usage: "[options]",
	about: "Print all tokens. Their secrets are hidden if your own token does not have acl:write.",
	flags: aclOutputFlags,
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const tokens = await withClient(values, io, async ({ acl }, options) => (await acl.tokens(options)).value);
		return printAclObject(tokens, values, io, tokenListFormats);
	},
});

export const token = commandGroup("Manage tokens, which programs send with their requests.", {
	clone: { summary: "Create a token with the permissions of another one", load: async () => clone },
	create: { summary: "Create a token", load: async () => create },
	delete: { summary: "Delete a token", load: async () => remove },
	list: { summary: "Print all tokens", load: async () => list },
	read: { summary: "Print a token", load: async () => read },
	update: { summary: "Change a token", load: async () => update },
});
