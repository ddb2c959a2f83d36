using Baton.DevHost.Commands;
using Baton.Edge.Connections;
using Baton.Edge.Hosting;

LoopbackBypass.Install();
using var console = new Utf8Console();
if (args is [HostCommand.Name])
{
    return await HostCommand.RunAsync();
}

var (parsed, errors) = TypedLine.Parse(DevHostCommand.Create(), args);
foreach (var error in errors)
{
    await Console.Error.WriteLineAsync($"{error} See --help.");
}

return errors.Count > 0 ? WrongOptionException.ExitCode : await DevHostCommand.RunAsync(parsed);
