using Baton.Cli;
using Baton.Edge.Connections;
using Baton.Edge.Hosting;

LoopbackBypass.Install();
using var console = new Utf8Console();
return await CommandLine.RunAsync(args);
