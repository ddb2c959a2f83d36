using Baton.Core.Runtime;
using Baton.Edge.Hosting;
using Baton.Node;
using Baton.Node.Cluster.Leadership;

if (args is ["--version"])
{
    Console.WriteLine(ProgramVersion.Full);
    return 0;
}

Startup.PrepareProcess();
if (await Startup.BuildAsync(() => NodeApplication.Build(args)) is not { } app)
{
    return Startup.WrongSettings;
}

Startup.LogVersion(app, "node");
await using (app)
{
    // Running ends with everything disposed of.
    var membership = app.Services.GetRequiredService<Membership>();
    await app.RunAsync();
    return membership.ExitCode;
}
