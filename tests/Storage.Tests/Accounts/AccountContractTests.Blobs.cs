using Azure;
using Azure.Storage.Blobs.Models;
using Azure.Storage.Blobs.Specialized;

namespace Baton.Storage.Tests.Accounts;

public sealed partial class AccountContractTests
{
    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_container_is_created_once_and_its_blobs_go_with_it(string kind)
    {
        var container = Open(kind).Blobs.GetBlobContainerClient("logs");
        var blob = container.GetAppendBlobClient("a");
        await RefusedAsync(404, "ContainerNotFound", () => container.GetPropertiesAsync());
        await RefusedAsync(404, "ContainerNotFound", () => blob.CreateAsync());
        await RefusedAsync(404, "ContainerNotFound", async () => await container.GetBlobsAsync().ToListAsync());
        Assert.False(await blob.ExistsAsync());

        await container.CreateAsync();
        await blob.CreateAsync();
        await RefusedAsync(409, "ContainerAlreadyExists", () => container.CreateAsync());
        await container.GetPropertiesAsync();
        Assert.True(await blob.ExistsAsync());

        await container.DeleteAsync();
        await RefusedAsync(404, "ContainerNotFound", () => blob.DownloadContentAsync());
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_block_is_appended_only_at_the_end_and_only_until_the_seal(string kind)
    {
        var blob = (await NewContainerAsync(kind)).GetAppendBlobClient("a/b c.seg");
        await blob.CreateAsync();
        await AppendAsync(blob, 0, 1, 2);
        var second = await AppendAsync(blob, 2, 3);
        Assert.Equal(("2", 2), (second.BlobAppendOffset, second.BlobCommittedBlockCount));

        await RefusedAsync(412, "AppendPositionConditionNotMet", () => AppendAsync(blob, 2, 9));
        await RefusedAsync(412, "AppendPositionConditionNotMet", () => AppendAsync(blob, 4, 9));
        await RefusedAsync(400, "InvalidHeaderValue", () => AppendAsync(blob, 3));
        var create = new AppendBlobCreateOptions { Conditions = new() { IfNoneMatch = ETag.All } };
        await RefusedAsync(409, "BlobAlreadyExists", () => blob.CreateAsync(create));

        await blob.SealAsync();
        await blob.SealAsync();
        await RefusedAsync(409, "BlobIsSealed", () => AppendAsync(blob, 3, 9));
        await RefusedAsync(409, "BlobIsSealed", () => AppendAsync(blob, 0, 9));
        BlobProperties properties = await blob.GetPropertiesAsync();
        Assert.Equal((3, 2, true), (properties.ContentLength, properties.BlobCommittedBlockCount, properties.IsSealed));
        Assert.Equal([1, 2, 3], (await blob.DownloadContentAsync()).Value.Content.ToArray());
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_range_is_cut_at_the_end_of_the_blob_and_refused_beyond_it(string kind)
    {
        var blob = (await NewContainerAsync(kind)).GetAppendBlobClient("a");
        await blob.CreateAsync();
        await AppendAsync(blob, 0, 1, 2, 3, 4);

        Assert.Equal(("0203", "bytes 1-2/4"), await ReadAsync(1, 2));
        Assert.Equal(("0304", "bytes 2-3/4"), await ReadAsync(2, 100));
        Assert.Equal(("04", "bytes 3-3/4"), await ReadAsync(3, null));
        await RefusedAsync(416, "InvalidRange", () => ReadAsync(5, 1));

        async Task<(string, string)> ReadAsync(long offset, long? length)
        {
            BlobDownloadResult read = await blob.DownloadContentAsync(new BlobDownloadOptions { Range = new HttpRange(offset, length) });
            return (Convert.ToHexString(read.Content), read.Details.ContentRange);
        }
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_deleted_blob_is_missing_for_every_call(string kind)
    {
        var blob = (await NewContainerAsync(kind)).GetAppendBlobClient("a");
        await blob.CreateAsync();

        Assert.True(await blob.DeleteIfExistsAsync());

        Assert.False(await blob.DeleteIfExistsAsync());
        Assert.False(await blob.ExistsAsync());
        await RefusedAsync(404, "BlobNotFound", () => AppendAsync(blob, 0, 1));
        await RefusedAsync(404, "BlobNotFound", () => blob.SealAsync());
        await RefusedAsync(404, "BlobNotFound", () => blob.DownloadContentAsync());
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_listing_has_the_names_with_the_prefix_in_order_and_in_pages(string kind)
    {
        var container = await NewContainerAsync(kind);
        foreach (var name in new[] { "b/2", "c/1", "b/10", "a/1", "b/x&y", "b" })
        {
            await container.GetAppendBlobClient(name).CreateAsync();
        }

        var pages = await container.GetBlobsAsync(new GetBlobsOptions { Prefix = "b/" }).AsPages(pageSizeHint: 2).ToListAsync();

        Assert.Equal(["b/10 b/2", "b/x&y"], pages.Select(page => string.Join(' ', page.Values.Select(blob => blob.Name))));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_block_blob_is_written_only_over_the_version_that_was_read(string kind)
    {
        var container = await NewContainerAsync(kind);
        var blob = container.GetBlobClient("witness");
        await RefusedAsync(412, "ConditionNotMet", () => WriteAsync("lost", new() { IfMatch = new ETag("\"0x1\"") }));
        var first = await WriteAsync("first", new() { IfNoneMatch = ETag.All });
        await RefusedAsync(409, "BlobAlreadyExists", () => WriteAsync("lost", new() { IfNoneMatch = ETag.All }));

        var second = await WriteAsync("second", new() { IfMatch = first });

        await RefusedAsync(412, "ConditionNotMet", () => WriteAsync("lost", new() { IfMatch = first }));
        await RefusedAsync(409, "InvalidBlobType", () => AppendAsync(container.GetAppendBlobClient("witness"), 6, 1));
        BlobDownloadResult read = await blob.DownloadContentAsync();
        Assert.Equal(("second", second, "application/json"), (read.Content.ToString(), read.Details.ETag, read.Details.ContentType));

        async Task<ETag> WriteAsync(string text, BlobRequestConditions conditions)
        {
            var options = new BlobUploadOptions { Conditions = conditions, HttpHeaders = new() { ContentType = "application/json" } };
            return (await blob.UploadAsync(new BinaryData(text), options)).Value.ETag;
        }
    }

    private static async Task<BlobAppendInfo> AppendAsync(AppendBlobClient blob, long position, params byte[] block) =>
        await blob.AppendBlockAsync(new MemoryStream(block), new() { Conditions = new() { IfAppendPositionEqual = position } });
}
