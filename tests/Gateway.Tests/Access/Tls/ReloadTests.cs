using System.Security.Cryptography.X509Certificates;
using Baton.Edge.Tls;
using static Baton.Gateway.Tests.Access.Tls.TrustTests;

namespace Baton.Gateway.Tests.Access.Tls;

/// <summary>Files that change while a program runs. Each certificate has its own CA, which tells them apart.</summary>
public sealed class ReloadTests : IDisposable
{
    private readonly NewCertificate _old = new("127.0.0.1");
    private readonly NewCertificate _new = new("127.0.0.1");

    public void Dispose()
    {
        _old.Dispose();
        _new.Dispose();
    }

    [Fact]
    public async Task New_connections_get_a_new_certificate_and_open_ones_continue()
    {
        await using var server = await StartAsync();
        using TlsTrust oldTrust = TlsTrust.Of(_old.RootFile, ""), newTrust = TlsTrust.Of(_new.RootFile, "");
        using var open = new HttpClient(HandlerWith(oldTrust));
        await open.GetStringAsync(server.Address);

        File.Copy(_new.File, _old.File, overwrite: true);
        File.Copy(_new.KeyFile, _old.KeyFile, overwrite: true);
        await TlsServer.PollAsync();
        await TlsServer.PollAsync();

        Assert.Equal("ok", await GetAsync(server.Address, newTrust));
        await RejectionAsync(server.Address, oldTrust);
        Assert.Equal("ok", await open.GetStringAsync(server.Address));
        Assert.Equal([$"Reloaded {_old.File}"], server.Log);
    }

    // Only Windows puts one there.
    [Fact]
    public async Task A_tests_certificate_leaves_no_issuer_in_the_users_store()
    {
        var chain = new X509Certificate2Collection();
        using (var served = new NewCertificate("127.0.0.1"))
        {
            chain.ImportFromPemFile(served.File);
            await using var server = await TlsServer.StartAsync(("Tls:CertificateFile", served.File), ("Tls:KeyFile", served.KeyFile));
        }

        using var store = new X509Store(StoreName.CertificateAuthority, StoreLocation.CurrentUser, OpenFlags.ReadOnly);
        Assert.Empty(store.Certificates.Find(X509FindType.FindByThumbprint, chain[^1].Thumbprint, validOnly: false));
    }

    [Fact, Needs(Tool.Unix)]
    public async Task A_symlink_to_a_folder_is_swapped_as_Kubernetes_does()
    {
        var volume = Directory.CreateDirectory(Path.Combine(Path.GetDirectoryName(_new.File)!, "volume")).FullName;
        var (data, file, key) = (Path.Combine(volume, "..data"), Path.Combine(volume, "tls.crt"), Path.Combine(volume, "tls.key"));
        Directory.CreateSymbolicLink(data, Path.GetDirectoryName(_old.File)!);
        File.CreateSymbolicLink(file, $"..data/{Path.GetFileName(_old.File)}");
        File.CreateSymbolicLink(key, $"..data/{Path.GetFileName(_old.KeyFile)}");
        await using var server = await TlsServer.StartAsync(("Tls:CertificateFile", file), ("Tls:KeyFile", key));
        using var trust = TlsTrust.Of(_new.RootFile, "");
        await RejectionAsync(server.Address, trust);

        Directory.Delete(data);
        Directory.CreateSymbolicLink(data, Path.GetDirectoryName(_new.File)!);
        await TlsServer.PollAsync();

        Assert.Equal("ok", await GetAsync(server.Address, trust));
    }

    [Theory]
    [InlineData("empty")]
    [InlineData("deleted")]
    [InlineData("cut in the intermediate")]
    [InlineData("the old key")]
    [InlineData("expired")]
    public async Task An_invalid_file_keeps_the_old_certificate_and_is_logged_once(string fault)
    {
        await using var server = await StartAsync();
        using TlsTrust oldTrust = TlsTrust.Of(_old.RootFile, ""), newTrust = TlsTrust.Of(_new.RootFile, "");
        using var expired = new NewCertificate("127.0.0.1", fromDay: -2, toDay: -1);
        var source = fault == "expired" ? expired : _new;
        var text = File.ReadAllText(source.File);
        File.WriteAllText(_old.File, fault switch { "empty" => "", "cut in the intermediate" => text[..^100], _ => text });
        if (fault != "the old key")
        {
            File.Copy(source.KeyFile, _old.KeyFile, overwrite: true);
        }

        if (fault == "deleted")
        {
            File.Delete(_old.File);
        }

        await TlsServer.PollAsync();
        await TlsServer.PollAsync();

        Assert.Equal("ok", await GetAsync(server.Address, oldTrust));
        Assert.StartsWith($"Could not reload {_old.File}", Assert.Single(server.Log), StringComparison.Ordinal);

        File.Copy(_new.File, _old.File, overwrite: true);
        File.Copy(_new.KeyFile, _old.KeyFile, overwrite: true);
        await TlsServer.PollAsync();
        Assert.Equal("ok", await GetAsync(server.Address, newTrust));
    }

    [Fact]
    public async Task A_CA_is_added_and_removed_and_a_half_written_file_changes_nothing()
    {
        await using var client = await TlsServer.StartAsync(("Tls:CaFile", _old.RootFile));
        await using var oldServer = await TlsServer.StartAsync(("Tls:Certificate", _old.Pem));
        await using var newServer = await TlsServer.StartAsync(("Tls:Certificate", _new.Pem));
        var (oldRoot, newRoot) = (File.ReadAllText(_old.RootFile), File.ReadAllText(_new.RootFile));
        await RejectionAsync(newServer.Address, client.Trust);

        await WriteAsync($"{newRoot}\n{oldRoot}");
        await Task.WhenAll(GetAsync(oldServer.Address, client.Trust), GetAsync(newServer.Address, client.Trust));

        await WriteAsync($"{newRoot}\n{oldRoot[..100]}");
        Assert.Equal("ok", await GetAsync(oldServer.Address, client.Trust));

        await WriteAsync(newRoot);
        await RejectionAsync(oldServer.Address, client.Trust);
        Assert.Equal("ok", await GetAsync(newServer.Address, client.Trust));

        async Task WriteAsync(string roots)
        {
            File.WriteAllText(_old.RootFile, roots);
            await TlsServer.PollAsync();
        }
    }

    private Task<TlsServer> StartAsync() => TlsServer.StartAsync(("Tls:CertificateFile", _old.File), ("Tls:KeyFile", _old.KeyFile));
}
