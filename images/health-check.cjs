// The health check of images up to 0.4.0, which does the same as health-check.sh.
// Tools that recreate a container with a new image can keep its old command.
let answer = "";
process.exitCode = 1;
require("node:net")
	.connect(process.argv[2])
	.setEncoding("utf8")
	.on("data", (text) => {
		answer = (answer + text).replace(/^\.+/, "");
	})
	.on("error", (error) => {
		answer = `process 1 of the container does not answer: ${error.message}\n`;
	})
	.on("close", () => {
		process.stdout.write(answer);
		if (answer === "ok\n") process.exitCode = 0;
	});
