import { testExamples } from "./run-example.ts";

// These examples are slow, and other tests cover what they show.
testExamples([
	{
		script: "nagios/run.sh",
		shows: ["PROCS OK", "FILE_AGE WARNING", "HTTP CRITICAL", "PROCS CRITICAL"],
	},
	{
		script: "watch-handler/run.sh",
		shows: [/all are healthy\n\d+ api-1 is critical\n\d+ all are healthy\n/, /"Key":"deploy".*"Value":"MS4yLjM="/],
	},
	{
		script: "leader-election/run.sh",
		shows: [/plain-[12] leads\nplain-[12] leads\n/, /worker-\d leads\n\nIt dies .*\nworker-\d leads/],
	},
	{
		script: "systemd/run.sh",
		wrapper: ["bash", "test/examples/private-systemd.sh"],
		shows: ["BindsTo stopped its sidekick", /apachet\.service\.consul SRV\n.* 8081 .*\n.* 8082 /],
	},
]);
