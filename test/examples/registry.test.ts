import { testExamples } from "./run-example.ts";

testExamples([
	{
		script: "registration/run.sh",
		// The published files contain checks against other machines, so this network has only loopback.
		wrapper: ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"],
		shows: [
			'{"ID":"api-1","Service":"api","Address":"127.0.0.1","Port":5000,"Tags":["demo"]}',
			'{"ID":"http1","Service":"http","Address":"172.17.0.3","Port":80,"Tags":[]}',
			'{"ID":"service1","Service":"service1","Address":"10.0.0.12","Port":8080,"Tags":[]}',
			'["critical","redis at HOST:8000: Connection refused\\n"]\n["passing","redis at HOST:8000 answers\\n"]',
			"it deregistered itself after SIGTERM",
			'{"Service":"third-party","Address":"HOST","Port":9002,"Tags":["by-registrator"]}',
		],
	},
	{ script: "external/run.sh", shows: ["SRV\n1 1 80 www.google.com.\n", "unhealthy: no answer, without any report"] },
	{
		script: "flask/run.sh",
		shows: [
			'{"database":"10.0.0.5","greeting":"Hello"}',
			/SRV\n1 1 5050 /,
			'{"database":"10.0.0.5","greeting":"Good evening"}',
		],
	},
]);
