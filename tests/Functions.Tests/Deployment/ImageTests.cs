using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Reflection.PortableExecutable;
using System.Text;
using Baton.Core.Http.Messages;
using Baton.DevHost.Clusters;
using Baton.DevHost.Processes;
using Baton.Edge.Tls;

namespace Baton.Functions.Tests.Deployment;

/// <summary>The container images, started as processes in the way in which Azure starts them.</summary>
[RealTime("child processes")]
public sealed class ImageTests : IAsyncLifetime
{
    private const string Channel = "a-ch0";
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    /// <summary>What names a service of Azure or an identity there. The cluster on this machine has both by connection strings.</summary>
    private static readonly string[] OfAzure =
    [
        "Storage__BlobServiceUri", "Storage__TableServiceUri", "APPLICATIONINSIGHTS_CONNECTION_STRING",
        "ServiceBusConnection__fullyQualifiedNamespace", "ServiceBusConnection__clientId",
    ];

    private readonly string _folder = Directory.CreateTempSubdirectory("baton-images-").FullName;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync()
    {
        Directory.Delete(_folder, recursive: true);
        return ValueTask.CompletedTask;
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task The_published_function_app_is_compiled_ahead_of_time()
    {
        BuiltImage.CopyContext(CompiledInfra.Repository, _folder);
        File.Copy(Path.Combine(CompiledInfra.Repository, "host.json"), Path.Combine(_folder, "host.json"));

        // azd's command, but without the host's extensions: not every package registry has them.
        var targets = Path.Combine(_folder, "NoExtensions.targets");
        await File.WriteAllTextAsync(targets, """<Project><Target Name="_FunctionsInnerPublish" /></Project>""");
        string[] noExtensions = ["-p:_FunctionsBuildEnabled=false", $"-p:CustomAfterDirectoryBuildTargets={targets}"];
        await BuiltImage.RunAsync(_folder, "dotnet", ["publish", "src/Functions", "-c", "Release", "--output", "app", .. noExtensions]);

        AssertReadyToRun(Path.Combine(_folder, "app"));
    }

    [Fact, Tier(Tier.Nightly), Needs(Tool.Bicep)]
    public async Task Node_and_gateway_serve_from_their_images_with_Azures_settings_probes_and_signals()
    {
        BuiltImage[] images = [await BuiltImage.BuildAsync("node", _folder), await BuiltImage.BuildAsync("gateway", _folder)];
        Every.Item(images, image => AssertReadyToRun(Path.GetDirectoryName(image.Command[^1])!));
        await using var machine = await LocalMachine.StartAsync(
            Path.Combine(_folder, "data"), ["a"], keepData: false, CancellationToken.None);
        var azd = await AzdEnvironment.Full.Value;
        var settings = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["Tls__Ca"] = azd.Values["BATON_TLS_TRUSTED"],
            ["Tls__ServerName"] = azd.Values["BATON_TLS_SERVER_NAME"],
        };
        var cluster = await machine.StartClusterAsync(
            "a", o => o with { NodesAtFirst = 0, Channels = 0, Gateway = false, AppSettings = settings }, CancellationToken.None);
        using var trust = TlsTrust.Load(new("file", ""), new("ca", settings["Tls__Ca"]), new("name", settings["Tls__ServerName"]));
        using var http = new HttpClient(new SocketsHttpHandler { SslOptions = trust.ClientOptions() });

        // In the order of azure.yaml: azd waits until a gateway is well before it goes on.
        var (nodeProgram, gatewayProgram) = (await DeployedProgram.NodeAsync(azd), await DeployedProgram.GatewayAsync(azd));
        var kafkaPort = HeldPort.Bind();
        gatewayProgram.Environment["Kafka__Port"] = $"{kafkaPort}";
        await using var gateway = Start(images[1], gatewayProgram, cluster, "Gateway", out var gatewayAddress);
        await IsWellAsync(http, gatewayProgram, gatewayAddress);
        var kafkaHost = gatewayProgram.Environment["Kafka__AdvertisedHost"];
        await ClusterClient.UntilAsync(
            $"Kafka clients are shown the certificate of {kafkaHost}",
            () => EncryptsForAsync(kafkaHost, kafkaPort),
            Patience,
            CancellationToken.None);
        await using var node = Start(images[0], nodeProgram, cluster, "Node", out var nodeAddress);
        await IsWellAsync(http, nodeProgram, nodeAddress);
        await cluster.Client.WaitForNodesAsync(1, Patience, CancellationToken.None);
        await cluster.Client.CreateChannelAsync(Channel, replicationFactor: 1, CancellationToken.None);

        await ClusterClient.UntilAsync("a message is in the log", AppendsAsync, Patience, CancellationToken.None);

        await StopsInTimeAsync(gateway, gatewayProgram.Grace);
        await StopsInTimeAsync(node, nodeProgram.Grace);

        async Task<bool> AppendsAsync()
        {
            var message = ClusterClient.Json(new AppendRequest([new MessageBody(Encoding.UTF8.GetBytes("hello"))]));
            var answer = await cluster.Client.StampedAsync<AppendResponse>(
                gatewayAddress, HttpMethod.Post, $"channels/{Channel}/messages", message, stamp: null, CancellationToken.None);
            return answer.Body is not null;
        }
    }

    private static void AssertReadyToRun(string folder)
    {
        var libraries = Directory.GetFiles(folder, "Baton.*.dll").Append(Path.Combine(folder, "Azure.Core.dll")).ToList();
        Assert.True(libraries.Count > 1);
        Every.Item(libraries, file =>
        {
            using var library = new PEReader(File.OpenRead(file));
            Assert.NotEqual(0, library.PEHeaders.CorHeader!.ManagedNativeHeaderDirectory.Size);
        });
    }

    private static ChildProcess Start(BuiltImage image, DeployedProgram program, LocalCluster cluster, string section, out Uri address)
    {
        Assert.Equal("1654", image.User);
        Assert.Equal($"{program.Port}", image.Port);

        // Other tests run beside this one: the port is another.
        var (from, to) = ($":{program.Port}", $":{HeldPort.Bind()}");
        address = new Uri($"{(program.Environment.ContainsKey("Tls__Certificate") ? "https" : "http")}://127.0.0.1{to}/");
        var settings = image.Environment;
        foreach (var (name, value) in program.Environment.Where(v => !OfAzure.Contains(v.Key, StringComparer.Ordinal)))
        {
            settings[name] = value.Replace(from, to, StringComparison.Ordinal);
        }

        settings[$"{section}__ListenAddress"] = "127.0.0.1";
        settings[$"{section}__ListenPort"] = to[1..];
        settings["Kafka__ListenAddress"] = "127.0.0.1";
        settings["Cluster__Id"] = cluster.ClusterId;
        settings["Cluster__Secret"] = cluster.Secrets.ControlSecret;
        settings["Cluster__ClientSecret"] = cluster.Secrets.ClientSecret;
        settings["ControlPlane__Url"] = cluster.ControlPlane.ToString();
        settings[section == "Node" ? "ControlPlane__Key" : "Cluster__GatewaySecret"] =
            section == "Node" ? cluster.Secrets.FunctionKey : cluster.Secrets.GatewaySecret;
        settings["Storage__ConnectionString"] = cluster.StorageConnectionString;
        settings["ServiceBusConnection"] = cluster.ServiceBus.ConnectionString;
        settings["ExitWhenStdinCloses"] = "true";
        if (settings.TryGetValue("Replicas__Folder", out var replicas))
        {
            settings["Replicas__Folder"] = image.Folder + replicas;
        }

        return ChildProcess.Start(new ChildProcessStart(section, image.Command[0], [.. image.Command.Skip(1)], Environment: settings));
    }

    private static async Task IsWellAsync(HttpClient http, DeployedProgram program, Uri address)
    {
        foreach (var probe in program.Probes)
        {
            await ClusterClient.UntilAsync(
                $"{address} answers {probe}",
                async () => await StatusAsync(http, new Uri(address, probe)) == HttpStatusCode.OK,
                Patience,
                CancellationToken.None);
        }
    }

    private static async Task<bool> EncryptsForAsync(string host, int port)
    {
        try
        {
            using var client = new TcpClient();
            await client.ConnectAsync(IPAddress.Loopback, port);
            await using var encrypted = new SslStream(
                client.GetStream(),
                leaveInnerStreamOpen: false,
                (_, _, _, wrong) => !wrong.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch));
            await encrypted.AuthenticateAsClientAsync(host);
            return true;
        }
        catch (SocketException)
        {
            // The port for HTTP is open a moment before this one.
            return false;
        }
    }

    private static async Task<HttpStatusCode?> StatusAsync(HttpClient http, Uri address)
    {
        try
        {
            using var answer = await http.GetAsync(address);
            return answer.StatusCode;
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    private static async Task StopsInTimeAsync(ChildProcess program, TimeSpan grace)
    {
        var began = TestMachine.Time.GetTimestamp();
        program.Terminate();
        await program.WaitForExitAsync(CancellationToken.None);

        Assert.Equal(0, program.ExitCode);
        Assert.InRange(TestMachine.Time.GetElapsedTime(began), TimeSpan.Zero, grace);
    }
}
