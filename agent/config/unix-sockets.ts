import { DiscoError } from "../../lib/errors.ts";
import { findGroupId, findUserId, type SocketPermissions } from "../../lib/node/index.ts";
import type { Fragment } from "./keys.ts";

/** Reads `unix_sockets`: user and group as names or numbers, the mode in octal. Fails with `CONFIG_INVALID`. */
export function socketPermissions({ unix_sockets: given = {} }: Fragment): SocketPermissions {
	const { user = "", group = "", mode = "" } = given;
	return {
		...(mode === "" ? {} : { mode: parseMode(mode) }),
		...(user === "" ? {} : { userId: idOf("user", user) }),
		...(group === "" ? {} : { groupId: idOf("group", group) }),
	};
}

function parseMode(text: string): number {
	if (!/^[0-7]{3,4}$/.test(text)) {
		throw new DiscoError(
			"CONFIG_INVALID",
			`unix_sockets.mode: "${text}" is not a file mode; write octal digits such as "0660"`,
		);
	}
	// Only permission bits are used, not set-user-ID and similar bits, as in Consul.
	return Number.parseInt(text, 8) & 0o777;
}

function idOf(kind: "user" | "group", text: string): number {
	const id = kind === "user" ? findUserId(text) : findGroupId(text);
	if (id === undefined) {
		throw new DiscoError(
			"CONFIG_INVALID",
			`unix_sockets.${kind}: ${kind} "${text}" does not exist; write a name or a number`,
		);
	}
	return id;
}
