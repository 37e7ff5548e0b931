import type { AclGrants, AclRole, Client } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { commandGroup, requireArguments, simpleCommand } from "../../command.ts";
import { serverFlags, withClient } from "../../input/client-flags.ts";
import { aclNotFoundError, requireOption, resolveRoleId } from "./find.ts";
import { grantsFlags, requireGrants, resolveGrants } from "./grants-options.ts";
import { formatGrants } from "./grants-text.ts";
import { mergeGrants } from "./merge-grants.ts";
import { aclOutputFlags, fieldLines, indentLines, metaFields, printAclObject } from "./print.ts";

const descriptionFlag = { kind: "string", usage: "Description", placeholder: "text" } as const;

const selectFlags = {
	id: { kind: "string", usage: "ID of the role, or a unique prefix", placeholder: "id" },
	name: { kind: "string", usage: "Name of the role", placeholder: "name" },
} as const;

const create = simpleCommand({
	usage: "-name NAME [options]",
	about: "Create a role: a set of permissions that several tokens share.",
	examples: ["disco acl role create -name web -policy-name web-read -service-identity web"],
	common: ["name", "description", "policy-name", "service-identity"],
	flags: {
		name: { kind: "string", usage: "Name of the new role", placeholder: "name" },
		description: descriptionFlag,
		...grantsFlags,
		...aclOutputFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const Name = requireOption(values.name, "-name");
		const created = await withClient(values, io, async (client) => {
			const grants = await resolveGrants(client, values);
			requireGrants(grants, "role");
			return client.acl.createRole({ Name, Description: values.description ?? "", ...grants });
		});
		return printAclObject(created, values, io, { text: formatRole });
	},
});

const read = simpleCommand({
	usage: "-id ID | -name NAME [options]",
	about: "Print a role.",
	examples: ["disco acl role read -name web"],
	flags: { ...selectFlags, ...aclOutputFlags },
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const role = await withClient(values, io, (client) => readSelectedRole(client, values));
		return printAclObject(role, values, io, { text: formatRole });
	},
});

const update = simpleCommand({
	usage: "-id ID | -name NAME [options]",
	about:
		"Change a role. Policies and identities are added to the existing ones. To rename the role, select it with -id and give the new name with -name.",
	examples: ["disco acl role update -name web -policy-name web-write"],
	common: ["id", "name", "description", "policy-name", "service-identity"],
	flags: {
		...selectFlags,
		description: descriptionFlag,
		...grantsFlags,
		"no-merge": { kind: "bool", usage: "Replace everything instead of adding to it" },
		...aclOutputFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");

		const updated = await withClient(values, io, async (client) => {
			const current = await readSelectedRole(client, values);
			const grants = await resolveGrants(client, values);
			const isReplaced = values["no-merge"] === true;
			return client.acl.updateRole(current.ID, {
				Name: values.name ?? current.Name,
				Description: values.description ?? (isReplaced ? "" : current.Description),
				...(isReplaced ? grants : mergeGrants(extractGrants(current), grants)),
			});
		});
		return printAclObject(updated, values, io, { text: formatRole });
	},
});

const remove = simpleCommand({
	usage: "-id ID | -name NAME [options]",
	about: "Delete a role. Tokens lose its permissions immediately.",
	flags: { ...selectFlags, ...serverFlags },
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const id = await withClient(values, io, async (client) => {
			const fullId =
				values.id === undefined ? (await readSelectedRole(client, values)).ID : await resolveRoleId(client, values.id);
			await client.acl.deleteRole(fullId);
			return fullId;
		});
		io.stdout(`Deleted: role ${id}\n`);
		return 0;
	},
});

const list = simpleCommand({
	usage: "[options]",
	about: "Print all roles.",
	flags: aclOutputFlags,
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const roles = await withClient(values, io, async ({ acl }, options) => (await acl.roles(options)).value);
		return printAclObject(roles, values, io, { text: formatRoles });
	},
});

export const role = commandGroup("Manage roles, which are sets of permissions that several tokens share.", {
	create: { summary: "Create a role", load: async () => create },
	delete: { summary: "Delete a role", load: async () => remove },
	list: { summary: "Print all roles", load: async () => list },
	read: { summary: "Print a role", load: async () => read },
	update: { summary: "Change a role", load: async () => update },
});

/** Reads the role that `-id` or `-name` selects. */
async function readSelectedRole(
	client: Client,
	{ id, name }: { readonly id?: string; readonly name?: string },
): Promise<AclRole> {
	if (id === undefined && name === undefined) {
		throw new DiscoError("ARGUMENT_INVALID", "no role given; add -id or -name");
	}

	const { value } =
		id === undefined ? await client.acl.roleByName(name ?? "") : await client.acl.role(await resolveRoleId(client, id));
	if (value === undefined) throw aclNotFoundError("role", id ?? name ?? "");
	return value;
}

function extractGrants({ Policies, ServiceIdentities, NodeIdentities, TemplatedPolicies }: AclRole): AclGrants {
	const grants = { Policies, ServiceIdentities, NodeIdentities, TemplatedPolicies };
	return Object.fromEntries(Object.entries(grants).filter(([, items]) => items !== undefined));
}

function formatRole(role: AclRole, showsMeta: boolean): string {
	const fields = [
		["ID", role.ID],
		["Name", role.Name],
		["Description", role.Description],
		...metaFields(role, showsMeta),
	] as const;
	return fieldLines(fields, 14) + formatGrants(role);
}

function formatRoles(roles: readonly AclRole[], showsMeta: boolean): string {
	return roles
		.map((role) => {
			const fields = [["ID", role.ID], ["Description", role.Description], ...metaFields(role, showsMeta)] as const;
			return `${role.Name}:\n${indentLines(fieldLines(fields, 14) + formatGrants(role), "   ")}`;
		})
		.join("");
}
