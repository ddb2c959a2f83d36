using Baton.Core.Runtime;
using Baton.Edge.Hosting;
using Baton.Gateway;

if (args is ["--version"])
{
    Console.WriteLine(ProgramVersion.Full);
    return 0;
}

Startup.PrepareProcess();
if (await Startup.BuildAsync(() => GatewayApplication.Build(args)) is not { } app)
{
    return Startup.WrongSettings;
}

Startup.LogVersion(app, "gateway");
await using (app)
{
    // Running ends with everything disposed of.
    await app.RunAsync();
    return 0;
}
