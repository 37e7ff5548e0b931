import { json } from "../handler/reply.ts";
import type { Route } from "../handler/route.ts";

/** `/v1/status/leader` and `/v1/status/peers`. They require no token, and their responses have no index. */
export const statusRoutes: readonly Route[] = [
	{
		path: "/v1/status/leader",
		about: { GET: { summary: "Read the leader's address", query: ["dc"] } },
		methods: {
			GET: {
				permission: "guarded",
				calls: ["status.leader"],
				handle: async ({ query }, { endpoints }) => json(await endpoints.status.leader(query.first("dc"))),
			},
		},
	},
	{
		path: "/v1/status/peers",
		about: { GET: { summary: "List the addresses of the servers", query: ["dc"] } },
		methods: {
			GET: {
				permission: "guarded",
				calls: ["status.peers"],
				handle: async ({ query }, { endpoints }) => json(await endpoints.status.peers(query.first("dc"))),
			},
		},
	},
];
