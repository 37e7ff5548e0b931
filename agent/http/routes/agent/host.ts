import { arch, cpus, freemem, hostname, platform, release, totalmem, uptime } from "node:os";
import { json, type Reply } from "../../handler/reply.ts";
import type { Context, Route } from "../../handler/route.ts";

/**
 * `/v1/agent/host` reports basic information about the machine, which is usually the first thing needed for
 * troubleshooting.
 */
export const agentHostRoutes: readonly Route[] = [
	{
		path: "/v1/agent/host",
		about: { GET: { summary: "Read information about the machine" } },
		methods: {
			GET: {
				permission: { resource: "operator", access: "read", of: () => "" },
				handle: (_request, context) => readHostInfo(context),
			},
		},
	},
];

function readHostInfo({ clock }: Context): Reply {
	const total = totalmem();
	const free = freemem();
	const nowMs = clock.nowMs();

	return json({
		Memory: { total, available: free, used: total - free, usedPercent: ((total - free) / total) * 100, free },
		CPU: cpus().map(({ model, speed }, cpu) => ({ cpu, modelName: model, mhz: speed, cores: 1 })),
		Host: {
			hostname: hostname(),
			uptime: Math.round(uptime()),
			bootTime: Math.round(nowMs / 1000 - uptime()),
			os: platform(),
			platform: platform(),
			kernelVersion: release(),
			kernelArch: arch(),
		},
		Disk: null,
		// In nanoseconds, as in Consul.
		CollectionTime: BigInt(Math.round(nowMs)) * 1_000_000n,
		Errors: null,
	});
}
