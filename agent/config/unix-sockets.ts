import { DiscoError } from "../../lib/errors.ts";
import { findGroupId, findUserId, type SocketPermissions } from "../../lib/node/index.ts";
import type { Fragment } from "./keys.ts";

/** Reads `unix_sockets`: user and group as names or numbers, the mode in octal. Fails with `CONFIG_INVALID`. */
export function socketPermissions({ unix_sockets: sockets = {} }: Fragment): SocketPermissions {
	const { user = "", group = "", mode = "" } = sockets;
	return {
		...(mode === "" ? {} : { mode: parseMode(mode) }),
		...(user === "" ? {} : { userId: lookUpId("user", user) }),
		...(group === "" ? {} : { groupId: lookUpId("group", group) }),
	};
}

function parseMode(text: string): number {
	if (!/^[0-7]{3,4}$/.test(text)) {
		throw new DiscoError(
			"CONFIG_INVALID",
			`unix_sockets.mode: "${text}" is not a file mode; use octal digits such as "0660"`,
		);
	}
	// As in Consul, only the permission bits are used. Setuid and similar bits are ignored.
	return Number.parseInt(text, 8) & 0o777;
}

function lookUpId(kind: "user" | "group", text: string): number {
	const id = kind === "user" ? findUserId(text) : findGroupId(text);
	if (id === undefined) {
		throw new DiscoError(
			"CONFIG_INVALID",
			`unix_sockets.${kind}: ${kind} "${text}" does not exist; use an existing name or a numeric ID`,
		);
	}
	return id;
}
