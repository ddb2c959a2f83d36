using Baton.DevHost.Surroundings;

namespace Baton.DevHost.Tests.Surroundings;

public sealed class InheritanceTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("baton-project-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("Kafka__BrokerIds=3 WAL__PACEMS=5 Hooks:Url=x Storage__MaxConnections=9 Kafka__CertificateFile=k.pem")]
    [InlineData("PATH=x LD_PRELOAD=x NODE_OPTIONS=x DOTNET_GCHeapHardLimit=1 DOTNET_ROOT=x https_proxy=x HTTPS_PROXY=y __CF_ENCODING=x")]
    [InlineData("OTEL_EXPORTER_OTLP_ENDPOINT=x APPLICATIONINSIGHTS_CONNECTION_STRING=x AZURITE_COLLECTION_MINUTES=1")]
    [InlineData("Logging__LogLevel__Default=Debug Logging__LogLevel__Baton.Storage=Error")]
    [InlineData("Oidc__Issuer=https://issuer.example Oidc__Audience=baton")]
    [InlineData("AzureWebJobs.UrgentFailover.Disabled=true")]
    public void Servers_get_Batons_settings_and_the_machines_variables(string variables) =>
        Assert.Equal(Parse(variables), new ServerEnvironment(Parse(variables)).With(Parse("")));

    [Theory]
    [InlineData("Kestrel__Endpoints__Http__Url=x DOTNET_Kestrel__Limits__X=1 ConnectionStrings__Storage=x extensions:http:routePrefix=x")]
    [InlineData("ALLOWEDHOSTS=x urls=x DOTNET_URLS=x HTTP_PORTS=1 ASPNETCORE_URLS=x DOTNET_ENVIRONMENT=x DOTNET_CONTENTROOT=x")]
    [InlineData("DOTNET_STARTUP_HOOKS=x DOTNET_WATCH=1 CORECLR_ENABLE_PROFILING=1 DOTNET_DiagnosticPorts=x")]
    [InlineData("AzureWebJobsStorage=x AzureWebJobsScriptRoot=x FUNCTIONS_WORKER_RUNTIME=node WEBSITE_SITE_NAME=x AZURITE_DB=x")]
    [InlineData("Storage__BlobServiceUri=x ServiceBusConnection__clientId=x ControlPlane__Key=x")]
    [InlineData("Password=@Microsoft.KeyVault(x) Kafka__SaslPassword=@Microsoft.KeyVault(x)")]
    [InlineData("Logging__LogLevel__Default=warning Logging__LogLevel__Baton=None Logging__Console__LogLevel__Default=None")]
    [InlineData("Oidc__Authority=https://issuer.example Oidc__Audience=shop")]
    [InlineData("Oidc__Issuer=https://issuer.example Oidc__ClientId=shop")]
    [InlineData("Oidc__Authority=https://issuer.example Oidc__Scope=openid")]
    [InlineData("Kafka__BootstrapServers=x Kafka__Host=x Kafka__Key=x Kafka__CaFile=x Kafka__Password=x Gateway__Url=x Cluster__Name=x")]
    [InlineData("Gateway__Ip=x Node__Ip=x Hooks__Uri=x")]
    [InlineData("Kafka__Brokers=x Kafka__BrokerList=x Kafka__BrokerUrl=x Kafka__BrokerUrls=x Kafka__MaxPollMs=1")]
    public void Servers_do_not_get_an_applications_variables(string variables) =>
        Assert.Empty(new ServerEnvironment(Parse(variables)).With(Parse("")));

    [Fact]
    public void Misspelt_settings_are_told_from_an_applications_keys()
    {
        var user = new ServerEnvironment(Parse("Wal__LowLatancy=true Wal__PaceMs=5 Kafka__GroupId=shop Node__DrainTimeout=1"));

        string[] expected =
        [
            "Kafka:Prot is not a setting. Did you mean Kafka:Port?",
            "Node:DrainTimeout is not a setting. Did you mean Node:DrainTimeoutMs?",
            "Wal:LowLatancy is not a setting. Did you mean Wal:LowLatency?",
        ];
        Assert.Equal(expected, user.Misspellings(Parse("Kafka__Prot=1")));
        Assert.Single(new ServerEnvironment(Parse("Storage__MaxConections=5")).Misspellings(fromFile: null));
        Assert.Equal("Kafka__GroupId", Assert.Single(user.ApplicationVariables()));
    }

    [Fact]
    public void The_cluster_wins_over_variables_and_those_over_the_file_in_any_spelling()
    {
        var user = new ServerEnvironment(Parse("CLUSTER__ID=user Cluster:Id=user wal__pacems=user"));

        var environment = user.With(Parse("Cluster__Id=own"), Parse("Cluster__Id=file Wal__PaceMs=file Wal__RetainMs=file"));

        Assert.Equal(Parse("Cluster__Id=own wal__pacems=user Wal__RetainMs=file"), environment);
    }

    [Theory]
    [InlineData("Oidc__Audience=baton", 2)]
    [InlineData("", 0)]
    public void The_file_and_the_variables_together_decide_whether_the_Oidc_settings_are_Batons(string variables, int taken) =>
        Assert.Equal(taken, new ServerEnvironment(Parse(variables)).With(Parse(""), Parse("Oidc__Issuer=https://issuer.example")).Count);

    [Fact]
    public async Task Every_setting_of_the_manual_is_inherited_except_the_clusters_own_connections()
    {
        var settings = (await DocsPage.ReadAsync("reference/settings.md")).Split('`')
            .Where(word => word.Split(':') is [[>= 'A' and <= 'Z', ..] section, _] && section.All(char.IsAsciiLetter));

        var refused = settings.Where(key => !InheritanceRule.TakesVariable(key, "1")).Select(key => key.Split(':')[0]);

        Assert.Equal("Storage ServiceBusConnection ControlPlane", string.Join(' ', refused.Distinct(StringComparer.Ordinal)));
    }

    [Theory]
    [InlineData("""{ /* ours */ "Wal": {"PaceMs": 5}, "AllowedHosts": "x", }""", "Wal__PaceMs=5", "Using")]
    [InlineData("""{"Kafka": {"Consumer": {"a": 1}, "group.id": "x"}}""", "", "Ignoring")]
    [InlineData("""{"Kafka": {"CertificateFile": "x"}, "Oidc": {"Issuer": "x"}}""", "Kafka__CertificateFile=x Oidc__Issuer=x", "Using")]
    [InlineData("""{"Kafka": {"BootstrapServers": "x", "CertificateFile": "x", "KeyFile": "x"}}""", "", "Ignoring")]
    [InlineData("""{"Kafka": {"Topic": "x", "Prot": 1}}""", "Kafka__Prot=1", "Using Ignoring")]
    [InlineData("""{"Logging": {"LogLevel": {"Default": "Trace"}}, "APPLICATIONINSIGHTS_CONNECTION_STRING": "x"}""", "", "")]
    [InlineData("""{"a": 1, "A": 2}""", "", "Ignoring")]
    [InlineData("not JSON, with a password", "", "Ignoring")]
    [InlineData("[]", "", "Ignoring")]
    [InlineData("", "", "Ignoring")]
    public void Only_Batons_settings_are_read_from_the_folders_file(string content, string expected, string firstWords)
    {
        File.WriteAllText(Path.Combine(_folder, "appsettings.json"), content);
        List<string> told = [];

        Assert.Equal(Parse(expected), SettingsFile.Read(_folder, told.Add));
        Assert.Equal(firstWords, string.Join(' ', told.Select(line => line.Split(' ')[0])));
        Assert.DoesNotContain(told, line => line.Contains("password", StringComparison.Ordinal));
    }

    [Fact]
    public void Ignored_names_in_Batons_sections_of_the_file_are_listed_without_their_values()
    {
        var content = """{"Wal": {"KeepForMs": 1}, "Kafka": {"SaslPassword": "hunter2"}, "Shop": {"Name": "x"}}""";
        File.WriteAllText(Path.Combine(_folder, "appsettings.json"), content);
        List<string> told = [];

        SettingsFile.Read(_folder, told.Add);

        Assert.EndsWith(": Kafka:SaslPassword, Wal:KeepForMs.", Assert.Single(told), StringComparison.Ordinal);
    }

    private static Dictionary<string, string> Parse(string variables) => variables.Split(' ', StringSplitOptions.RemoveEmptyEntries)
        .Select(variable => variable.Split('=', 2))
        .ToDictionary(parts => parts[0], parts => parts[1], StringComparer.Ordinal);
}
