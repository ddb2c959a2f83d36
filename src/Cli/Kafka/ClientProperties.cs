using Baton.Cli.Runtime.Text;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Settings;

namespace Baton.Cli.Kafka;

/// <summary>How to connect to a Kafka cluster, from the properties of a Java or librdkafka client.</summary>
internal sealed class ClientProperties : IDisposable
{
    private const string Protocol = "security.protocol";
    private const int MaxClientIdLength = 255;

    private static readonly string[] Supported =
        [Protocol, "sasl.mechanism", "sasl.mechanisms", "sasl.jaas.config", "sasl.username", "sasl.password", .. ClientTls.Properties];

    private static readonly string[] Known = ["bootstrap.servers", "metadata.broker.list", "client.id", .. Supported];

    /// <summary>Prefixes of settings for brokers, for other mechanisms, or for the JVM. None makes this connection safer.</summary>
    private static readonly string[] Irrelevant =
    [
        "sasl.kerberos.", "sasl.oauthbearer.", "sasl.login.refresh.", "sasl.login.retry.", "sasl.login.connect.", "sasl.login.read.",
        "sasl.enabled.mechanisms", "sasl.mechanism.inter.", "sasl.mechanism.controller.", "sasl.server.", "security.inter.broker.",
        "ssl.client.auth", "ssl.principal.", "ssl.keymanager.", "ssl.trustmanager.", "ssl.secure.random.", "ssl.protocol",
    ];

    private static readonly string[] Unsupported =
    [
        "security.providers", "sasl.login.class", "sasl.login.callback.handler.class", "sasl.client.callback.handler.class",
        "ssl.cipher.suites", "ssl.crl.location", "ssl.curves.list", "ssl.sigalgs.list", "ssl.provider", "ssl.providers",
        "ssl.engine.factory.class", "ssl.engine.location", "ssl.engine.id", "ssl.ca.certificate.stores",
    ];

    private readonly Dictionary<string, Property> _properties;

    private ClientProperties(Dictionary<string, Property> properties)
    {
        _properties = properties;
        var (usesTls, usesSasl) = ReadProtocol();
        CheckNames("security.");
        if (usesSasl)
        {
            Login = ReadLogin();
            CheckNames("sasl.");
        }

        if (usesTls)
        {
            CheckNames("ssl.");
            Tls = new ClientTls(this);
        }

        BootstrapServers = (Find("bootstrap.servers") ?? Find("metadata.broker.list"))?.Value;
        ClientId = Find("client.id")?.Value is { Length: <= MaxClientIdLength } id ? id : CopyReaders.ImportClientId;
    }

    public string? BootstrapServers { get; }

    /// <summary>The source's quotas may depend on it.</summary>
    public string ClientId { get; }

    /// <summary>Null without TLS.</summary>
    public ClientTls? Tls { get; }

    /// <summary>Null without SASL.</summary>
    public SaslLogin? Login { get; }

    /// <summary>Reads the file and the stores that it names. Without a file, there is neither TLS nor a login.</summary>
    /// <exception cref="CannotLookException">
    /// A file cannot be read or has no known property, or a security setting is invalid or not supported.
    /// </exception>
    public static ClientProperties Load(string? path)
    {
        var loaded = new ClientProperties(path is null ? new(StringComparer.Ordinal) : PropertiesFile.Read(path));
        if (path is null || Array.Exists(Known, name => loaded.Find(name) is not null))
        {
            return loaded;
        }

        // The connection would go without the TLS and the login that the file was meant to give.
        loaded.Dispose();
        throw WrongFile(path, [.. loaded._properties.Values]);
    }

    /// <summary>A property, unless it is absent or empty.</summary>
    /// <exception cref="CannotLookException">Its value comes from a config provider.</exception>
    public Property? Find(string name)
    {
        if (_properties.GetValueOrDefault(name) is not { Raw.Length: > 0 } property)
        {
            return null;
        }

        var providers = _properties.GetValueOrDefault("config.providers")?.Value.Split(',', StringSplitOptions.TrimEntries) ?? [];
        return providers.Concat(["file", "env"]).Any(provider => property.Value.Contains($"${{{provider}:", StringComparison.Ordinal))
            ? throw property.Invalid("refers to a config provider, which is not supported", "Write the value itself.")
            : property;
    }

    /// <summary>Whether a property is there, and empty.</summary>
    public bool IsBlank(string name) => _properties.GetValueOrDefault(name) is { Raw: "" };

    public void Dispose() => Tls?.Dispose();

    private static CannotLookException WrongFile(string path, List<Property> lines)
    {
        const string Example = "lines such as bootstrap.servers=HOST:9093 and security.protocol=SASL_SSL";
        const string Otherwise = "For a source without TLS or a login, leave out --command-config.";
        var problem = $"--command-config {Printable.Plain(path)} sets no property that the import knows";
        if (lines.Count == 0)
        {
            return new($"{problem}: it is empty, or has only comments.", $"Add {Example}. {Otherwise}");
        }

        if (lines[0].Name.StartsWith('{'))
        {
            return new($"{problem}: it looks like JSON.", $"Write its settings with Kafka's names, in {Example}.");
        }

        return lines.Exists(line => $"{line.Name} {line.Raw}".Contains("LoginModule", StringComparison.Ordinal))
            ? new($"{problem}: it looks like a JAAS file.", $"Write {Example}, and its login module as the value of sasl.jaas.config.")
            : new($"{problem}.", $"Give a client.properties file, with {Example}. {Otherwise}");
    }

    private (bool Tls, bool Sasl) ReadProtocol()
    {
        const string Choices = "PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL";
        if (Find(Protocol) is { } protocol)
        {
            return protocol.Value.ToUpperInvariant() switch
            {
                "PLAINTEXT" => (false, false),
                "SSL" => (true, false),
                "SASL_PLAINTEXT" => (false, true),
                "SASL_SSL" => (true, true),
                _ => throw protocol.Invalid($"is {PropertiesFile.Shown(protocol.Value)}", $"Set it to {Choices}."),
            };
        }

        // Kafka's clients would connect without TLS and without a login, which the author of such a file does not expect.
        CheckNames("security.");
        if (_properties.Values.FirstOrDefault(p => p.Name.Replace('_', '.').Contains(Protocol, StringComparison.OrdinalIgnoreCase)
            && p.Name != Protocol && !p.Name.Contains("listener", StringComparison.OrdinalIgnoreCase)) is { } prefixed)
        {
            throw new CannotLookException(
                $"{prefixed.Place}: the name is not exactly {Protocol}.", "Write name=value, with Kafka's names and without a prefix.");
        }

        return Supported.Select(Find).FirstOrDefault(property => property is not null) is { } orphan
            ? throw orphan.Invalid($"has no effect without {Protocol}", $"Set {Protocol} to {Choices}.")
            : (false, false);
    }

    private SaslLogin ReadLogin()
    {
        const string Choices = $"Set sasl.mechanism to {SaslLogin.Plain}, {SaslLogin.ScramSha256} or {SaslLogin.ScramSha512}.";
        var protocol = Find(Protocol)!;
        var named = Find("sasl.mechanism") ?? Find("sasl.mechanisms") ?? throw Missing("sasl.mechanism", Choices);
        var mechanism = named.Value.ToUpperInvariant();
        if (mechanism is not (SaslLogin.Plain or SaslLogin.ScramSha256 or SaslLogin.ScramSha512))
        {
            throw named.Invalid($"is {PropertiesFile.Shown(named.Value)}, which is not supported", Choices);
        }

        if (Find("sasl.jaas.config") is { } jaas)
        {
            return JaasConfig.Read(jaas, mechanism);
        }

        return Find("sasl.username") is { } user && Find("sasl.password") is { } password
            ? new SaslLogin(mechanism, user.Raw, password.Raw)
            : throw Missing("a user and a password", "Set sasl.jaas.config, or sasl.username and sasl.password.");

        // What is missing may just be misspelled.
        CannotLookException Missing(string what, string advice)
        {
            CheckNames("sasl.");
            return protocol.Invalid($"needs {what}", advice);
        }
    }

    private void CheckNames(string prefix)
    {
        foreach (var property in _properties.Values.Where(p => p.Name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)))
        {
            var name = property.Name;
            if (Supported.Contains(name, StringComparer.Ordinal)
                || Array.Exists(Irrelevant, i => name.StartsWith(i, StringComparison.Ordinal)))
            {
                continue;
            }

            if (!Unsupported.Contains(name, StringComparer.Ordinal))
            {
                // Without its separator, the name includes the value.
                throw new CannotLookException(
                    $"{property.Place}: this security setting is unknown.{Spelling.DidYouMean(name, Supported)}", "Correct or remove it.");
            }

            if (property.Value is not ("" or "null"))
            {
                throw property.Invalid("is not supported", "Remove it, if the connection may do without it.");
            }
        }
    }
}
