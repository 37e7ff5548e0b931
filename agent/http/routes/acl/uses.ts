import type { AclEndpoints } from "../../../endpoints/index.ts";
import { readOptions } from "../../handler/read-options.ts";
import { json, type Reply } from "../../handler/reply.ts";
import type { ApiRequest, Context, Route } from "../../handler/route.ts";
import { aclOperation } from "./family.ts";

/**
 * `/v1/acl/uses` (disco only) lists the permissions that tokens use only because the default policy is `allow`, with no
 * rule granting them.
 */
export const aclUsesRoutes: readonly Route[] = [
	{
		path: "/v1/acl/uses",
		about: {
			GET: {
				summary: "List the permissions that tokens have used and that only the default allow policy grants",
				query: ["modes"],
			},
		},
		methods: { GET: aclOperation("uses", list) },
	},
];

async function list(request: ApiRequest, _: Context, acl: AclEndpoints): Promise<Reply> {
	const { value } = await acl.uses(readOptions(request));
	return json(
		value.map(({ accessorId, address, uses }) => ({
			AccessorID: accessorId,
			...(address === "" ? {} : { Address: address }),
			Uses: uses.map(({ permission, names, hasMore, ages }) => ({
				Permission: permission,
				Names: names,
				HasMore: hasMore,
				SecondsAgo: ages,
			})),
		})),
	);
}
