using Baton.DevHost.Commands;
using Baton.DevHost.FunctionsHost;
using Baton.Edge.Connections;
using Baton.Edge.Hosting;

LoopbackBypass.Install();
using var console = new Utf8Console();
if (args is [HostCommand.Name])
{
    try
    {
        return await HostCommand.RunAsync();
    }
    catch (InvalidFunctionAppException e)
    {
        await Console.Error.WriteLineAsync(e.Message);
        return 1;
    }
}

var (parsed, errors) = TypedLine.Parse(DevHostCommand.Create(), args);
foreach (var error in errors)
{
    await Console.Error.WriteLineAsync($"{error} See --help.");
}

return errors.Count > 0 ? WrongOptionException.ExitCode : await DevHostCommand.RunAsync(parsed);
