namespace Etcd.Archive.Stores.Tests;

public sealed class ArchiveUrlTests
{
    [Theory]
    [InlineData("file:///var/backups/etcd/", "", "/var/backups/etcd")]
    [InlineData("file:///mnt//a%20b/etcd@1", "", "/mnt/a b/etcd@1")]
    [InlineData("s3://backups", "backups", "")]
    [InlineData("s3://backups/", "backups", "")]
    [InlineData("s3://my.backups/prod/etcd/", "my.backups", "prod/etcd/")]
    [InlineData("azblob://backups/prod/etcd", "backups", "prod/etcd/")]
    [InlineData("gs://my_backups.example.com", "my_backups.example.com", "")]
    public void Parse_ValidUrl_GivesBucketAndPath(string url, string bucket, string path) =>
        Assert.Equal((bucket, bucket == "" ? Path.GetFullPath(path) : path), (ArchiveUrl.Parse(url).Bucket, ArchiveUrl.Parse(url).Path));

    [Fact]
    public void Parse_FolderOfThisSystem_IsAcceptedAsAPathAndAsAUri()
    {
        string folder = Path.GetFullPath("/backups/a b@c");
        Assert.All(["file://" + folder, new Uri(folder).AbsoluteUri], url => Assert.Equal(folder, ArchiveUrl.Parse(url).Path));
    }

    [Fact]
    public void Check_PathWithASpace_QuotesItsUrlForTheShell() => Assert.Matches(
        "^write ['\"]file:///my backups['\"]$", Assert.Throws<ArchiveException>(() => ObjectStores.Check("/my backups")).Fix);

    [Theory]
    [InlineData("", "file:///absolute/path")]
    [InlineData("/var/backups", "write file:///var/backups")]
    [InlineData("file://var/backups", "three slashes")]
    [InlineData("file:///a%00b", "three slashes")]
    [InlineData("ftp://backups", "s3://bucket/prefix, azblob://container/prefix or gs://bucket/prefix")]
    [InlineData("gcs://backups", "write gs://bucket/prefix")]
    [InlineData("https://storage.googleapis.com/backups", "write gs://bucket/prefix")]
    [InlineData("az://backups", "write azblob://container/prefix")]
    [InlineData("azblob://account.blob.core.windows.net/backups", "AZURE_STORAGE_ACCOUNT")]
    [InlineData("azblob://account:secret@backups", "AZURE_STORAGE_KEY")]
    [InlineData("https://account.blob.core.windows.net/backups?sig=secret", "AZURE_STORAGE_SAS_TOKEN")]
    [InlineData("AccountName=a;AccountKey=secret;EndpointSuffix=core.windows.net", "AZURE_STORAGE_CONNECTION_STRING")]
    [InlineData("https://s3.example.com/backups", "AWS_ENDPOINT_URL")]
    [InlineData("s3://", "s3://bucket/prefix")]
    [InlineData("s3://minio:9000/backups", "AWS_ENDPOINT_URL")]
    [InlineData("s3://backups/a//b", "single slashes")]
    [InlineData("s3://backups/../other", "single slashes")]
    [InlineData("s3://user:secret@backups/etcd", "AWS_SECRET_ACCESS_KEY")]
    [InlineData("s3://user:secret/secret@backups/etcd", "AWS_SECRET_ACCESS_KEY")]
    [InlineData("user:secret@backups", "AWS_SECRET_ACCESS_KEY")]
    [InlineData("s3://backups/etcd?key=secret", "AWS_REGION")]
    public void Check_MalformedUrl_GivesAFixAndNoSecret(string url, string fix)
    {
        ArchiveException error = Assert.Throws<ArchiveException>(() => ObjectStores.Check(url));
        Assert.Contains(fix, error.Fix, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", error.Message + error.Fix, StringComparison.Ordinal);
    }
}
