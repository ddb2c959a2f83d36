using Azure.Messaging.ServiceBus;
using Baton.Edge.Hosting;
using Baton.Functions;
using Baton.Functions.Hosting;
using Baton.Storage;
using Microsoft.Azure.Functions.Worker.Builder;

Startup.PrepareProcess();
try
{
    if (await Startup.BuildAsync(Build) is not { } app)
    {
        return Startup.WrongSettings;
    }

    Startup.LogVersion(app, "control plane");
    await app.RunAsync();
    return 0;
}
catch (OperationCanceledException)
{
    // Asked to stop while it was still starting.
    return 0;
}
catch (Exception e)
{
    await Console.Error.WriteLineAsync($"Baton cannot start. {e}");
    return 1;
}

IHost Build()
{
    // As Startup.WithoutFileWatcher. This builder reads its arguments only after it has begun to watch.
    Environment.SetEnvironmentVariable("DOTNET_hostBuilder__reloadConfigOnChange", "false");
    var builder = FunctionsApplication.CreateBuilder(args);
    builder.ConfigureFunctionsWebApplication();

    // Behind that, which adds the environment once more.
    builder.Configuration.TrimValues();
    builder.Configuration.RejectKeyVaultReferences();
    builder.AddWorker();
    builder.Services.AddCapabilities(builder.Configuration);
    var app = builder.Build();

    // Made now, so that an invalid connection is reported like every other setting.
    app.Services.GetRequiredService<BatonStorage>();
    app.Services.GetRequiredService<ServiceBusClient>();
    return app;
}
