extern alias cli;

using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Json;
using Baton.DevHost.Clusters;
using cli::Baton.Cli.Promotion;
using Microsoft.AspNetCore.Http;

namespace Baton.Cli.Tests;

/// <summary>Clusters whose certificates come from a private CA.</summary>
public sealed class TlsTests : IDisposable
{
    private const string Name = LocalCertificates.NodeName, Key = "the-function-key";

    private readonly string _folder = Directory.CreateTempSubdirectory("baton-cli-").FullName;
    private readonly Operator _operator;
    private readonly LocalCertificates _certificates;

    public TlsTests()
    {
        _certificates = LocalCertificates.Create(Path.Combine(_folder, "tls"));
        _operator = new Operator(_folder, Key);
        _operator.Environment["BATON_FUNCTION_KEY"] = Key;
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Connect_needs_the_CA_and_saves_it_without_its_key()
    {
        await using var server = await ServerAsync("node.pem");
        var withKey = Path.Combine(_folder, "tls", "ca-key.pem");
        Serve(server, new TopologyView("a", 1, ClusterRole.Standalone, [], []));

        var without = await _operator.RunAsync("connect", "--url", $"{server.Address}");
        Assert.Equal((2, 0), (without.ExitCode, server.Requests));
        Assert.Matches("not .*trusted CA.*--ca-file", without.Error);

        var with = await _operator.RunAsync("connect", "--url", $"{server.Address}", "--ca-file", withKey, "--tls-server-name", Name);
        File.Delete(withKey);
        Serve(server, Array.Empty<string>());
        var later = await _operator.RunAsync("timeline");

        Assert.Equal((0, "", 0, ""), (with.ExitCode, with.Error, later.ExitCode, later.Error));
        Assert.DoesNotContain("PRIVATE KEY", await File.ReadAllTextAsync(_operator.Configuration), StringComparison.Ordinal);
    }

    // OpenSSL takes the system's CAs from SSL_CERT_FILE.
    [Theory, Tier(Tier.Gate), Needs(Tool.Linux)]
    [InlineData("server.pem", 0, "^$")]
    [InlineData("node.pem", 2, "is not for that address")]
    public async Task Public_CAs_stay_trusted_beside_a_private_one_but_not_for_the_server_name(string file, int exitCode, string error)
    {
        await using var server = await ServerAsync(file);
        Serve(server, Array.Empty<string>());
        _operator.Environment["SSL_CERT_FILE"] = _certificates.CaFile;
        _operator.Environment["BATON_URL"] = $"{server.Address}";
        _operator.Environment["BATON_CA_FILE"] = LocalCertificates.Create(Path.Combine(_folder, "private")).CaFile;
        _operator.Environment["BATON_TLS_SERVER_NAME"] = Name;

        var run = await _operator.RunAsync("timeline");

        Assert.Matches(error, run.Error);
        Assert.Equal(exitCode, run.ExitCode);
    }

    [Fact]
    public async Task A_primary_with_an_untrusted_certificate_is_not_gone()
    {
        await using var primary = await ServerAsync("server.pem");
        using var terminal = new Terminal();
        var entry = new ReplicateCluster("a", $"{primary.Address}", ["a-ch0"]);

        var (isGone, detail) = await PrimaryProbe.RunAsync(terminal.Command, entry, TimeSpan.FromMinutes(1), CancellationToken.None);

        Assert.False(isGone);
        Assert.Contains("failed the TLS handshake", detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_probe_keeps_the_reason_why_a_server_failed_the_handshake()
    {
        await using var gateway = await ServerAsync("server.pem");
        using var terminal = new Terminal();
        var api = terminal.Command.Cluster;

        using var response = await api.ProbeAsync(gateway.Address, TimeSpan.FromMinutes(1), CancellationToken.None);

        Assert.Null(response);
        Assert.StartsWith("the certificate of", api.TlsRejections[gateway.Address.Authority].Cause, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(-1, true)]
    [InlineData(1, false)]
    public async Task A_probe_tells_an_expired_certificate_from_an_untrusted_one(int toDay, bool hasExpired)
    {
        using var certificate = new NewCertificate("127.0.0.1", fromDay: -2, toDay);
        await using var gateway = await TlsServer.StartAsync(("Tls:Certificate", certificate.Pem));
        using var terminal = new Terminal();
        var api = terminal.Command.Cluster;

        using var response = await api.ProbeAsync(gateway.Address, TimeSpan.FromMinutes(1), CancellationToken.None);

        Assert.Equal(hasExpired, api.TlsRejections[gateway.Address.Authority].HasExpired);
    }

    private static void Serve(TlsServer server, object body) =>
        server.Respond = context => context.Response.WriteAsJsonAsync(body, BatonJson.Options);

    private Task<TlsServer> ServerAsync(string file) => TlsServer.StartAsync(("Tls:CertificateFile", Path.Combine(_folder, "tls", file)));
}
