"""Programs such as tar recognise a directory by its inode number."""
from scripted_job import case


@case()
def removed_directory_keeps_its_inode(job):
    job.crash("""before=$(stat -c %i d); stop 1; stat -c %i d | grep -cx $before
                 rmdir d; stop 2""", setup="mkdir d")
    job.shell("mkdir other{1..200}")  # these take the free numbers
    job.finish()
