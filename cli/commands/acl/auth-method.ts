import type { AclAuthMethod, AclAuthMethodRequest, Client } from "../../../client/index.ts";
import { formatDuration } from "../../../lib/duration.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import { decodeText } from "../../../lib/text/index.ts";
import { type CommandIo, commandGroup, requireArguments, simpleCommand } from "../../command.ts";
import { serverFlags, withClient } from "../../input/client-flags.ts";
import { readDataArgument } from "../../input/data-argument.ts";
import { readSecretArgument } from "../../input/secret-argument.ts";
import { aclNotFoundError, requireOption } from "./find.ts";
import { aclOutputFlags, fieldLines, indentLines, metaFields, printAclObject } from "./print.ts";

const configBytesMax = 1024 * 1024;

/** The options that `create` and `update` share. */
const contentFlags = {
	config: { kind: "string", usage: "Settings in JSON; @FILE, or - for standard input", placeholder: "json" },
	description: { kind: "string", usage: "Description", placeholder: "text" },
	"display-name": { kind: "string", usage: "Name for user interfaces", placeholder: "name" },
	"max-token-ttl": {
		kind: "duration",
		usage: "Lifetime of the tokens that this method creates",
		placeholder: "duration",
	},
	"token-locality": {
		kind: "string",
		usage: "Where the method's tokens are valid: local or global",
		placeholder: "where",
	},
	"kubernetes-host": { kind: "string", usage: "Address of the Kubernetes API", placeholder: "url", hidden: true },
	"kubernetes-ca-cert": {
		kind: "string",
		usage: "CA certificate of the Kubernetes API; @FILE",
		placeholder: "pem",
		hidden: true,
	},
	"kubernetes-service-account-jwt": {
		kind: "string",
		usage: "Credential for the Kubernetes API; @FILE",
		placeholder: "jwt",
		hidden: true,
	},
} as const;

const nameFlag = { name: { kind: "string", usage: "Name of the auth method", placeholder: "name" } } as const;

const create = simpleCommand({
	usage: "-name NAME -type TYPE [options]",
	about: "Create an auth method, which lets programs log in with credentials from another system.",
	examples: ["disco acl auth-method create -name ci -type jwt -config @ci.json -max-token-ttl 1h"],
	flags: {
		...nameFlag,
		type: { kind: "string", usage: "Type of the credentials; disco's agents support jwt", placeholder: "type" },
		...contentFlags,
		...aclOutputFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const Name = requireOption(values.name, "-name");
		const Type = requireOption(values.type, "-type");
		const method = { Name, Type, ...(await readMethodFields(values, io)) };
		return printAclObject(await withClient(values, io, ({ acl }) => acl.createAuthMethod(method)), values, io, {
			text: formatMethod,
		});
	},
});

const read = simpleCommand({
	usage: "-name NAME [options]",
	about: "Print an auth method.",
	flags: { ...nameFlag, ...aclOutputFlags },
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const name = requireOption(values.name, "-name");
		return printAclObject(await withClient(values, io, (client) => readAuthMethod(client, name)), values, io, {
			text: formatMethod,
		});
	},
});

const update = simpleCommand({
	usage: "-name NAME [options]",
	about: "Change an auth method. Options that are not given keep their value. -config replaces all settings.",
	flags: {
		...nameFlag,
		...contentFlags,
		"no-merge": { kind: "bool", usage: "Clear omitted fields instead of keeping them" },
		...aclOutputFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const name = requireOption(values.name, "-name");
		const content = await readMethodFields(values, io);

		const updated = await withClient(values, io, async (client) => {
			// The indexes are destructured only to leave them out of the update.
			const { CreateIndex, ModifyIndex, ...current } = await readAuthMethod(client, name);
			const unchangedFields = values["no-merge"] === true ? { Type: current.Type } : current;
			return client.acl.updateAuthMethod(name, { ...unchangedFields, ...content });
		});
		return printAclObject(updated, values, io, { text: formatMethod });
	},
});

const remove = simpleCommand({
	usage: "-name NAME [options]",
	about: "Delete an auth method, with its binding rules and all tokens that it created.",
	flags: { ...nameFlag, ...serverFlags },
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const name = requireOption(values.name, "-name");
		await withClient(values, io, ({ acl }) => acl.deleteAuthMethod(name));
		io.stdout(`Deleted: auth method ${name}\n`);
		return 0;
	},
});

const list = simpleCommand({
	usage: "[options]",
	about: "Print all auth methods without their settings.",
	flags: aclOutputFlags,
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const methods = await withClient(values, io, async ({ acl }, options) => (await acl.authMethods(options)).value);
		return printAclObject(methods, values, io, { text: formatMethods });
	},
});

export const authMethod = commandGroup("Manage auth methods, which let programs log in with other credentials.", {
	create: { summary: "Create an auth method", load: async () => create },
	delete: { summary: "Delete an auth method", load: async () => remove },
	list: { summary: "Print all auth methods", load: async () => list },
	read: { summary: "Print an auth method", load: async () => read },
	update: { summary: "Change an auth method", load: async () => update },
});

type ContentValues = { readonly [Name in Exclude<keyof typeof contentFlags, "max-token-ttl">]?: string } & {
	readonly "max-token-ttl"?: number;
};

/** Returns the fields of an auth method that the options set. */
async function readMethodFields(values: ContentValues, io: CommandIo): Promise<AclAuthMethodRequest> {
	const fields = {
		DisplayName: values["display-name"],
		Description: values.description,
		MaxTokenTTL: values["max-token-ttl"] === undefined ? undefined : formatDuration(values["max-token-ttl"]),
		TokenLocality: values["token-locality"],
		Config:
			values.config === undefined ? await readKubernetesConfig(values, io) : await readConfigOption(values.config, io),
	};
	return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined));
}

async function readConfigOption(argument: string, io: CommandIo): Promise<Readonly<Record<string, unknown>>> {
	const text = decodeText(await readDataArgument(argument, io, { maxBytes: configBytesMax }), "option -config");

	let config: unknown;
	try {
		config = JSON.parse(text);
	} catch (error) {
		throw new DiscoError("FLAG_VALUE_INVALID", `option -config is not valid JSON: ${errorMessage(error)}`);
	}

	if (typeof config === "object" && config !== null && !Array.isArray(config)) return { ...config };
	throw new DiscoError("FLAG_VALUE_INVALID", 'option -config must be an object such as {"BoundIssuer": "ci"}');
}

/** Returns the Kubernetes settings, which only Consul's agents use, or undefined if none of their options was given. */
async function readKubernetesConfig(
	values: ContentValues,
	io: CommandIo,
): Promise<Readonly<Record<string, unknown>> | undefined> {
	const certificate = values["kubernetes-ca-cert"];
	const credential = values["kubernetes-service-account-jwt"];
	const fields = {
		Host: values["kubernetes-host"],
		CACert: certificate === undefined ? undefined : (await readDataArgument(certificate, io)).toString("utf8"),
		ServiceAccountJWT: credential === undefined ? undefined : await readSecretArgument(credential, io),
	};

	const settings = Object.entries(fields).filter(([, value]) => value !== undefined);
	return settings.length === 0 ? undefined : Object.fromEntries(settings);
}

async function readAuthMethod({ acl }: Client, name: string): Promise<AclAuthMethod> {
	const { value } = await acl.authMethod(name);
	if (value === undefined) throw aclNotFoundError("auth method", name);
	return value;
}

/** Formats an auth method as text. `showsMeta` is the value of `-meta`. */
function formatMethod(method: AclAuthMethod, showsMeta: boolean): string {
	const optional = (label: string, value: string | undefined) => (value === undefined ? [] : [[label, value] as const]);
	const fields = [
		["Name", method.Name],
		["Type", method.Type],
		...optional("DisplayName", method.DisplayName),
		["Description", method.Description ?? ""],
		...optional("MaxTokenTTL", method.MaxTokenTTL),
		...optional("TokenLocality", method.TokenLocality),
		...metaFields(method, showsMeta),
	] as const;

	return `${fieldLines(fields, 15)}Config:\n${JSON.stringify(method.Config ?? {}, undefined, "  ")}\n`;
}

function formatMethods(methods: readonly AclAuthMethod[], showsMeta: boolean): string {
	return methods
		.map((method) => {
			const fields = [
				["Type", method.Type],
				["Description", method.Description ?? ""],
				...metaFields(method, showsMeta),
			] as const;
			return `${method.Name}:\n${indentLines(fieldLines(fields, 14), "   ")}`;
		})
		.join("");
}
