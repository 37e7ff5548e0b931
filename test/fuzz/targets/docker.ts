import { parseContainer } from "../../../registrator/docker/container.ts";
import { parseEvent } from "../../../registrator/docker/events.ts";
import { metadataSpelling } from "../../../registrator/mapping/metadata.ts";
import { servicesFromContainer } from "../../../registrator/mapping/services-from-container.ts";
import { parseSystemdDeclarations } from "../../../registrator/sources/systemd.ts";
import { inspectResponse } from "../../../registrator/testing/containers.ts";
import { catchExpected, type Target } from "../target.ts";

const options = {
	owner: "host",
	explicit: false,
	drainMs: 0,
	only: [],
	exclude: [],
	spelling: metadataSpelling([], false),
	compat: false,
	internal: false,
	localOnly: false,
	hostIp: "10.0.0.1",
	dialects: ["nginx-proxy", "traefik"],
} as never;

/** Fuzzes Docker's responses and events, including service labels and variables, and systemd units. */
export const target: Target = {
	bytesMax: 64 * 1024,
	linear: { msPerKiB: 2 },
	samples: () => [
		JSON.stringify(
			inspectResponse({
				published: { "80/tcp": ["0.0.0.0:8001"], "53/udp": ["127.0.0.1:53"] },
				exposed: ["80/tcp"],
				environment: { SERVICE_80_NAME: "web", "SERVICE_53,80-90_UDP_TAGS": "a,b\\,c", SERVICE_CHECK_HTTP: "/health" },
			}),
		),
		'{"Action": "start", "Actor": {"ID": "abc", "Attributes": {"name": "web"}}, "timeNano": 1700000000000000000}',
		'Id=web.service\nActiveState=active\nEnvironment=SERVICE_NAME=web "SERVICE_TAGS=a b"\n\nId=b.service\nActiveState=failed',
	],
	run(input) {
		const text = input.toString();
		catchExpected(
			() => parseSystemdDeclarations(text, "f"),
			({ message }) => message.startsWith("f"),
		);
		const isSyntax = (error: Error) => error instanceof SyntaxError;
		catchExpected(() => parseEvent(text), isSyntax);
		const inspect = catchExpected(() => ({ value: JSON.parse(text) as unknown }), isSyntax);
		if (inspect !== undefined) servicesFromContainer(parseContainer(inspect.value), undefined, "", options);
	},
};
