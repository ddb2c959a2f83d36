using Baton.Cli;

using var console = new Utf8Console();
return await CommandLine.RunAsync(args);
