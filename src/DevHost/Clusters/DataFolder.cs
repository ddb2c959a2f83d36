using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text.Json;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Settings;
using Baton.DevHost.Azurite;
using Baton.DevHost.Files;
using Baton.Edge.Settings;

namespace Baton.DevHost.Clusters;

/// <summary>The secrets of one local cluster, random, made at its first start.</summary>
/// <param name="Account">Its storage account.</param>
/// <param name="FunctionKey">Key of level function.</param>
/// <param name="AdminKey">Key of level admin.</param>
/// <param name="SystemKey">Key of the orchestrations' management API.</param>
/// <param name="ControlSecret">What nodes ask of the control plane and of each other.</param>
/// <param name="ClientSecret">What nodes ask of clients.</param>
/// <param name="ReplicationSecret">What this cluster asks of one that replicates to it: the token of its entry in a replicate configuration.</param>
public sealed record ClusterSecrets(
    AzuriteAccount Account, string FunctionKey, string AdminKey, string SystemKey, string ControlSecret, string ClientSecret, string ReplicationSecret)
{
    private const int SecretBytes = 32;

    /// <summary>What gateways send to the control plane.</summary>
    public string GatewaySecret { get; init; } = "";

    /// <summary>New secrets for a cluster.</summary>
    public static ClusterSecrets Create(string clusterId) =>
        new ClusterSecrets(
            AzuriteAccount.Create("baton" + string.Concat(clusterId.Where(char.IsAsciiLetterOrDigit).Take(16))),
            FunctionKey: Random(),
            AdminKey: Random(),
            SystemKey: Random(),
            ControlSecret: Random(),
            ClientSecret: Random(),
            ReplicationSecret: Random()).Completed();

    /// <summary>These secrets, and new ones for those that a file of an earlier version does not have.</summary>
    internal ClusterSecrets Completed() => this with
    {
        ReplicationSecret = string.IsNullOrEmpty(ReplicationSecret) ? Random() : ReplicationSecret,
        GatewaySecret = string.IsNullOrEmpty(GatewaySecret) ? Random() : GatewaySecret,
    };

    /// <summary>What makes secrets from an edited file unusable; null if nothing does.</summary>
    internal string? Problem()
    {
        (string Field, string? Value)[] required =
        [
            ("account.name", Account?.Name), ("account.key", Account?.Key), ("functionKey", FunctionKey), ("adminKey", AdminKey),
            ("systemKey", SystemKey), ("controlSecret", ControlSecret), ("clientSecret", ClientSecret),
        ];
        if (Array.Find(required, r => string.IsNullOrWhiteSpace(r.Value)).Field is { } missing)
        {
            return $"'{missing}' is missing or empty.";
        }

        if (Array.Find(required, r => !SecretForm.IsSendable(r.Value!.Trim())).Field is { } unsendable)
        {
            return $"'{unsendable}' must be printable ASCII.";
        }

        if (!Account!.Name.All(char.IsAsciiLetterOrDigit))
        {
            return "'account.name' must be letters and digits.";
        }

        return Base64.IsValid(Account.Key) ? null : "'account.key' must be base64.";
    }

    private static string Random() => Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(SecretBytes));
}

/// <summary>
/// What DevHost keeps on disk: Azurite's data, the queues' messages, each cluster's secrets, the nodes' replicas, and the logs of its
/// processes.
/// </summary>
public sealed class DataFolder
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const string LockFile = "lock";
    private readonly string _root;

    /// <summary>The folder at <paramref name="root"/>, made if need be.</summary>
    public DataFolder(string root) => _root = Directory.CreateDirectory(root).FullName;

    /// <summary>Its path.</summary>
    public string Root => _root;

    /// <summary>Azurite's data.</summary>
    public string Azurite => Path.Combine(_root, "azurite");

    /// <summary>The messages in a cluster's queues.</summary>
    public string Queues(string clusterId) => Path.Combine(_root, "queues", clusterId);

    /// <summary>Where the processes' output goes, one file each.</summary>
    public string Logs => Directory.CreateDirectory(Path.Combine(_root, "logs")).FullName;

    /// <summary>The nodes' own copies of channels that they follow, one folder a node.</summary>
    public string Replicas => Path.Combine(_root, "replicas");

    /// <summary>The CA and the certificates of clusters with TLS.</summary>
    public string Tls => Path.Combine(_root, "tls");

    /// <summary>Keeps the folder to this process until disposed: two storage services on one folder would spoil each other's files.</summary>
    /// <exception cref="DataFolderInUseException">Another process has it.</exception>
    public IDisposable Hold()
    {
        try
        {
            return new FileStream(Path.Combine(_root, LockFile), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException e)
        {
            throw new DataFolderInUseException(
                $"The data folder {_root} is in use by another Baton process. Stop that one, or choose another folder with --data.", e);
        }
    }

    /// <summary>The file that holds a cluster's secrets, readable by its owner alone.</summary>
    public string SecretsFile(string clusterId) => Path.Combine(_root, $"secrets-{clusterId}.json");

    /// <summary>The cluster's secrets: those of its first start, or new ones.</summary>
    /// <exception cref="InvalidOperationException">Its file is invalid.</exception>
    public ClusterSecrets Secrets(string clusterId)
    {
        var file = SecretsFile(clusterId);
        if (File.Exists(file))
        {
            if (!JsonFile.TryParse<ClusterSecrets>(File.ReadAllText(file), out var kept, out var problem)
                || (problem = kept.Problem()) is not null)
            {
                throw new InvalidOperationException(
                    $"{file} is not a valid secrets file: {problem} Correct it, or delete it to generate new secrets. The data stays.");
            }

            var completed = kept.Completed();
            return completed == kept ? kept : Keep(file, completed);
        }

        return Keep(file, ClusterSecrets.Create(clusterId));
    }

    /// <summary>Whether a process has ever held the folder. It creates nothing.</summary>
    internal static bool HasLockFile(string root) => File.Exists(Path.Combine(root, LockFile));

    /// <summary>Replaces a file that holds secrets.</summary>
    internal static void WritePrivate(string file, ReadOnlySpan<byte> content)
    {
        // Written aside and renamed, so that a start that dies here leaves no half file; never readable by others, not for a moment.
        var draft = file + ".new";
        File.Delete(draft);
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = OwnerOnly;
        }

        using (var stream = new FileStream(draft, options))
        {
            stream.Write(content);
        }

        FileInUse.Retry(() => File.Move(draft, file, overwrite: true));
    }

    private static ClusterSecrets Keep(string file, ClusterSecrets secrets)
    {
        WritePrivate(file, JsonSerializer.SerializeToUtf8Bytes(secrets, BatonJson.Options));
        return secrets;
    }
}

/// <summary>Another process works in the data folder; the message names it and the option that chooses another.</summary>
public sealed class DataFolderInUseException(string message, Exception inner) : Exception(message, inner);
