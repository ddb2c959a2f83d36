using Baton.Cli;
using Baton.Edge.Connections;

LoopbackBypass.Install();
using var console = new Utf8Console();
return await CommandLine.RunAsync(args);
