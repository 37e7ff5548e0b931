import type { HttpServerOptions } from "../../handler/options.ts";
import { json } from "../../handler/reply.ts";
import type { Route } from "../../handler/route.ts";

/**
 * `/v1/disco/notify/test` sends a sample notification and lists the results. The list is empty if the agent has no
 * receivers.
 */
export function notifyRoute({ sendSample = async () => [] }: HttpServerOptions): Route {
	return {
		path: "/v1/disco/notify/test",
		about: { PUT: { summary: "Send a sample message to the receivers in the agent's DISCO_NOTIFY" } },
		methods: {
			PUT: {
				permission: { resource: "agent", access: "write", of: (_request, { config }) => config.nodeName },
				handle: async () => json((await sendSample()).map((result) => ({ ...result }))),
			},
		},
	};
}
