import { expect, it } from "vitest";
import { parseSystemdDeclarations, unitProperties } from "../../registrator/sources/systemd.ts";
import { succeed } from "../support/programs.ts";

// Tests how the registrator reads units of a real systemd, which runs in a separate namespace.

const script = `
set -eu
mkdir -p /run/user/systemd/user
cat >/run/user/systemd/user/odd.service <<'UNIT'
[Service]
Environment="SERVICE_5000_NAME=odd" "SERVICE_NOTE=a\\nb\\tc \\\\n $x \`y\` \\"q\\"" "SERVICE_PLACE=Zürich 东京" SERVICE_BELL=\\x07.
ExecStart=/bin/sleep 1000
UNIT
systemctl --user daemon-reload
systemctl --user start odd
systemctl --user show --property=${unitProperties.join(",")} -- odd`;

it("line breaks and other escapes in Environment are read as the unit has them", async () => {
	const shown = await succeed("bash", ["test/examples/private-systemd.sh", "bash", "-c", script]);
	expect(parseSystemdDeclarations(shown, "test")).toMatchObject([
		{
			name: "odd",
			inspect: {
				Config: {
					Env: [
						"SERVICE_5000_NAME=odd",
						'SERVICE_NOTE=a\nb\tc \\n $x `y` "q"',
						"SERVICE_PLACE=Zürich 东京",
						"SERVICE_BELL=\x07.",
					],
				},
			},
		},
	]);
});
